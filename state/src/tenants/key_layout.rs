//! The programmable keys of desk phone models.

/// The keys of a model that can be BLF keys, without expansion modules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyLayout {
    /// The keys at the screen, on all its pages. The first one is the phone's own line.
    pub line_keys: usize,
    /// Grandstream's multi-purpose keys beside the keypad. They are filled before the line keys.
    pub side_keys: usize,
}

/// Parts of model names, with their line keys and side keys. The first row with a part that the model contains applies,
/// so the empty part stands for all other models.
type Models = &'static [(&'static [&'static str], usize, usize)];

const YEALINK: Models = &[
    (&["t30"], 0, 0),
    (&["t31"], 2, 0),
    (&["t33", "t34"], 12, 0),
    (&["t41", "t42"], 15, 0),
    (&["t27", "t43", "t53"], 21, 0),
    (&["t44"], 24, 0),
    (&["t46", "t54", "t58"], 27, 0),
    (&["t48", "t57"], 29, 0),
    (&[""], 101, 0),
];

/// Only the first seven side keys have the same parameters in all models.
const GRANDSTREAM: Models = &[
    (&["gxp161", "gxp1620", "gxp1625", "grp260"], 0, 0),
    (&["grp2612", "gxp2140"], 16, 0),
    (&["grp2613"], 24, 0),
    (&["grp2614", "grp2616"], 16, 7),
    (&["grp2615"], 40, 0),
    (&["grp26"], 6, 0),
    (&["gxp2135"], 32, 0),
    (&["gxp2170"], 48, 0),
    (&[""], 0, 7),
];

const SNOM: Models = &[
    (&["d785"], 24, 0),
    (&["d335", "d735", "d862"], 32, 0),
    (&["d865"], 40, 0),
    (&["d385"], 48, 0),
    (&[""], 101, 0),
];

const POLY: Models = &[
    (&["vvx101", "vvx150", "vvx20"], 2, 0),
    (&["vvx250"], 4, 0),
    (&["vvx3"], 6, 0),
    (&["vvx4", "vvx5"], 12, 0),
    (&["vvx6"], 16, 0),
    (&[""], 51, 0),
];

const CISCO: Models = &[
    (&["7811", "7832", "8832"], 0, 0),
    (&["6821", "7821"], 2, 0),
    (&["6841", "6851", "6861", "7841"], 4, 0),
    (&["6871"], 6, 0),
    (&["88"], 10, 0),
    (&[""], 16, 0),
];

impl KeyLayout {
    /// The layout of a model, such as `t54w`, `sip-t54w` or `vvx-450`. A vendor without a template has no keys.
    pub fn of(vendor: &str, model: &str) -> KeyLayout {
        let models: Models = match vendor {
            "yealink" => YEALINK,
            "grandstream" => GRANDSTREAM,
            "snom" => SNOM,
            "poly" => POLY,
            "cisco" => CISCO,
            _ => &[],
        };
        let model = model.replace('-', "");
        let row = models.iter().find(|(parts, _, _)| parts.iter().any(|part| model.contains(*part)));
        let (line_keys, side_keys) = row.map_or((0, 0), |&(_, line_keys, side_keys)| (line_keys, side_keys));
        KeyLayout { line_keys, side_keys }
    }

    /// The number of extensions that the phone can monitor.
    pub fn blf_keys(self) -> usize {
        self.side_keys + self.line_keys.saturating_sub(1)
    }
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
            ("fanvil", "x4u", 0),
        ] {
            assert_eq!(KeyLayout::of(vendor, model).blf_keys(), blf_keys, "{vendor} {model}");
        }
    }
}
