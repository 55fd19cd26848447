//! The lines, programmable keys and expansion modules of desk phone models.

/// The lines and programmable keys of a model, without expansion modules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyLayout {
    /// The keys at the screen, on all its pages. The phone's own lines take the first ones.
    pub line_keys: usize,
    /// The keys beside the keypad, or at a second screen. They are filled before the line keys.
    pub side_keys: usize,
    /// The SIP accounts that the template can set.
    pub lines: usize,
    /// Whether it is a DECT base, which has a handset for each line.
    pub is_dect: bool,
    /// Whether it is an analogue telephone adapter (ATA), which has a port for each line.
    pub is_adapter: bool,
}

/// Parts of model names, with their line keys, side keys and lines. The first row with a part that the model contains
/// applies, so the empty part stands for all other models.
type Models = &'static [Row];
type Row = (&'static [&'static str], usize, usize, usize);

/// The single-cell bases, also by the names of their bundles with a handset, and the managers of multi-cell systems.
const YEALINK_DECT: Models = &[
    (&["w52p", "w56p"], 0, 0, 5),
    (&["w53p", "w60"], 0, 0, 8),
    (&["w75dm", "w75b"], 0, 0, 20),
    (&["w7"], 0, 0, 10),
    (&["w80"], 0, 0, 100),
    (&["w90"], 0, 0, 250),
];

const GIGASET: Models = &[
    (&["n610"], 0, 0, 8),
    (&["n670"], 0, 0, 20),
    (&["n770"], 0, 0, 100),
    (&["n870"], 0, 0, 250),
    (&[""], 0, 0, 8),
];

const GRANDSTREAM_ADAPTERS: Models =
    &[(&["ht801"], 0, 0, 1), (&["ht802", "ht812"], 0, 0, 2), (&["ht814"], 0, 0, 4), (&["ht818"], 0, 0, 8)];

const CISCO_ADAPTERS: Models = &[(&["ata191", "ata192", "spa112", "spa122"], 0, 0, 2)];

const YEALINK: Models = &[
    (&["t30"], 0, 0, 1),
    (&["t31"], 2, 0, 2),
    (&["t33", "t34"], 12, 0, 4),
    (&["t41"], 15, 0, 6),
    (&["t42"], 15, 0, 12),
    (&["t27"], 21, 0, 6),
    (&["t43", "t53"], 21, 0, 12),
    (&["t44"], 24, 0, 12),
    (&["t46", "t54", "t58"], 27, 0, 16),
    (&["t48", "t57"], 29, 0, 16),
    (&[""], 101, 0, 16),
];

/// Only the first seven side keys have the same parameters in all models.
const GRANDSTREAM: Models = &[
    (&["gxp161"], 0, 0, 1),
    (&["gxp1620", "gxp1625", "grp260"], 0, 0, 2),
    (&["grp2612"], 16, 0, 2),
    (&["gxp2140"], 16, 0, 4),
    (&["grp2613"], 24, 0, 3),
    (&["grp2614", "grp2616"], 16, 7, 4),
    (&["grp2615"], 40, 0, 4),
    (&["grp26"], 6, 0, 4),
    (&["gxp2135"], 32, 0, 4),
    (&["gxp2170"], 48, 0, 4),
    (&[""], 0, 7, 4),
];

/// A phone has twelve identities, and each line takes two in a cluster with several sites.
const SNOM: Models = &[
    (&["d785"], 24, 0, 6),
    (&["d335", "d735", "d862"], 32, 0, 6),
    (&["d865"], 40, 0, 6),
    (&["d385"], 48, 0, 6),
    (&[""], 101, 0, 6),
];

const POLY: Models = &[
    (&["vvx101", "vvx150", "vvx20"], 2, 0, 2),
    (&["vvx250"], 4, 0, 4),
    (&["vvx3"], 6, 0, 6),
    (&["vvx4", "vvx5"], 12, 0, 12),
    (&["vvx6"], 16, 0, 16),
    (&[""], 51, 0, 16),
];

const CISCO: Models = &[
    (&["7811", "7832", "8832"], 0, 0, 1),
    (&["6821", "7821"], 2, 0, 2),
    (&["6841", "6851", "6861", "7841"], 4, 0, 4),
    (&["6871"], 6, 0, 6),
    (&["88"], 10, 0, 10),
    (&[""], 16, 0, 16),
];

/// The models differ in where they have their keys, so an unknown one gets none.
const FANVIL: Models = &[
    (&["x4u"], 3, 30, 12),
    (&["x5u"], 4, 30, 16),
    (&["x6u"], 5, 60, 16),
    (&["x210"], 10, 96, 16),
    (&["v62"], 15, 0, 6),
    (&["v63", "v64"], 21, 0, 12),
    (&["v65"], 45, 0, 16),
    (&["v66", "v67"], 116, 0, 16),
    (&["x2p", "x3sp", "x3g", "x4", "h5", "i30"], 0, 0, 2),
    (&[""], 0, 0, 2),
];

/// Expansion modules by vendor and name, with their keys on all pages, and how many of them a phone takes.
const MODULES: [(&str, &str, usize, usize); 16] = [
    ("yealink", "exp40", 40, 6),
    ("yealink", "exp43", 60, 3),
    ("yealink", "exp50", 60, 3),
    ("grandstream", "gbx20", 40, 4),
    ("grandstream", "gxp2200ext", 40, 4),
    ("snom", "d3", 18, 3),
    ("snom", "d7", 18, 3),
    ("snom", "d7c", 48, 3),
    ("poly", "em50", 90, 1),
    ("poly", "vvx-em", 84, 1),
    ("cisco", "bekem", 36, 3),
    ("cisco", "8800-a-kem", 28, 3),
    ("cisco", "8800-v-kem", 28, 3),
    ("cisco", "68kem", 28, 1),
    ("fanvil", "em20", 20, 5),
    ("fanvil", "em50", 60, 3),
];

/// A Poly phone monitors at most this many numbers, with its modules.
const POLY_KEYS_MAX: usize = 50;

fn row_in(models: Models, model: &str) -> Option<&'static Row> {
    let model = model.replace('-', "");
    models.iter().find(|(parts, ..)| parts.iter().any(|part| model.contains(*part)))
}

fn adapter_of(vendor: &str, model: &str) -> Option<&'static Row> {
    match vendor {
        "grandstream" => row_in(GRANDSTREAM_ADAPTERS, model),
        "cisco" => row_in(CISCO_ADAPTERS, model),
        _ => None,
    }
}

fn row_of(vendor: &str, model: &str) -> Option<&'static Row> {
    let models: Models = match vendor {
        "yealink" => return row_in(YEALINK_DECT, model).or_else(|| row_in(YEALINK, model)),
        "grandstream" => GRANDSTREAM,
        "snom" => SNOM,
        "poly" => POLY,
        "cisco" => CISCO,
        "fanvil" => FANVIL,
        "gigaset" => GIGASET,
        _ => &[],
    };
    adapter_of(vendor, model).or_else(|| row_in(models, model))
}

impl KeyLayout {
    /// The layout of a model, such as `t54w`, `sip-t54w` or `vvx-450`. A vendor without a template has no keys.
    pub fn of(vendor: &str, model: &str) -> KeyLayout {
        let is_dect = vendor == "gigaset" || (vendor == "yealink" && row_in(YEALINK_DECT, model).is_some());
        let (line_keys, side_keys, lines) = row_of(vendor, model)
            .map_or((0, 0, 1), |&(_, line_keys, side_keys, lines)| (line_keys, side_keys, lines));
        KeyLayout { line_keys, side_keys, lines, is_dect, is_adapter: adapter_of(vendor, model).is_some() }
    }

    /// Whether the vendor has a template, but the model is none of its listed ones.
    pub(crate) fn is_guessed(vendor: &str, model: &str) -> bool {
        row_of(vendor, model).is_some_and(|(parts, ..)| *parts == [""])
    }

    /// The number of keys that are free on a phone with this many lines.
    pub fn free_keys(self, lines: usize) -> usize {
        self.side_keys + self.line_keys.saturating_sub(lines)
    }
}

/// The number of keys of each of a phone's modules, if the phone itself has `own`.
pub(crate) fn module_keys(vendor: &str, modules: &[String], own: usize) -> Vec<usize> {
    let most = if vendor == "poly" { POLY_KEYS_MAX.saturating_sub(own) } else { usize::MAX };
    let keys_of =
        |name: &String| MODULES.iter().find(|row| row.0 == vendor && row.1 == name).map_or(0, |row| row.2);
    modules.iter().map(|name| keys_of(name).min(most)).collect()
}

/// The names of a vendor's modules, and how many of each a model takes.
pub(crate) fn modules_of(vendor: &str, model: &str) -> Vec<(&'static str, usize)> {
    let most = if vendor == "cisco" && model.contains("8851") { 2 } else { usize::MAX };
    MODULES.iter().filter(|row| row.0 == vendor).map(|row| (row.1, row.3.min(most))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_is_found_with_any_prefix_and_suffix() {
        for (vendor, model, blf_keys) in [
            ("yealink", "sip-t54w", 26),
            ("yealink", "t30p", 0),
            ("yealink", "t99", 100),
            ("grandstream", "grp2612w", 15),
            ("grandstream", "grp2614", 22),
            ("grandstream", "gxp1628", 7),
            ("snom", "d785", 23),
            ("poly", "vvx-450", 11),
            ("cisco", "cp-8851-3pcc", 9),
            ("fanvil", "x4u", 32),
            ("yealink", "w70b", 0),
            ("gigaset", "n510", 0),
            ("grandstream", "ht-802v2", 0),
        ] {
            assert_eq!(KeyLayout::of(vendor, model).free_keys(1), blf_keys, "{vendor} {model}");
        }
    }
}
