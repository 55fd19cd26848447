//! Converts the configuration of another PBX into an import folder, and loads such a folder into a cluster.
//!
//! A [`Tree`] holds the source's files. The reader of its [`System`] fills the neutral [`model`], and lists each source
//! object in the [`report`]. One writer turns the model into an apply file, which it proves on a state in memory. Start
//! reading at [`convert`]. The crate only reads text: it runs no SQL, PHP or dialplan, and opens no socket.

mod asterisk;
mod balances;
mod checks;
pub mod error;
pub mod folder;
mod freepbx;
mod fusionpbx;
pub mod load;
pub mod model;
mod pattern;
pub mod report;
pub mod table;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod threecx;
pub mod tree;
mod writer;

pub use error::{Error, Result};
pub use folder::Conversion;
pub use tree::Tree;

use report::Report;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum System {
    FusionPbx,
    FreePbx,
    Asterisk,
    ThreeCx,
}

impl System {
    pub fn name(self) -> &'static str {
        match self {
            System::FusionPbx => "fusionpbx",
            System::FreePbx => "freepbx",
            System::Asterisk => "asterisk",
            System::ThreeCx => "3cx",
        }
    }
}

/// The settings that the source lacks. An empty text is not set.
#[derive(Debug, Clone, Default)]
pub struct Options {
    pub tenant: String,
    /// The tenant's domain. For FusionPBX, the only domain to convert.
    pub domain: String,
    /// A calling code without `+`.
    pub country: String,
    pub timezone: String,
    pub currency: String,
    /// The rate deck of the tenants' accounts. Without one, they get no account.
    pub rate_deck: String,
    /// The RFC 3339 time until which phones may use FusionPBX's provisioning path.
    pub provision_until: String,
    /// The name and the text of a CSV file with balances.
    pub balances: Option<(String, String)>,
    /// A random secret, from which the extensions without a login get passwords that nobody knows.
    pub seed: String,
}

/// Reads a system's files and converts them. The same files and options give the same result.
pub fn convert(system: System, tree: &Tree, options: &Options) -> Result<Conversion> {
    checks::check(options)?;
    let report = Report::default();
    let mut reading = match system {
        System::FusionPbx => fusionpbx::read(tree, &report, &options.domain),
        System::FreePbx => freepbx::read(tree, &report),
        System::Asterisk => asterisk::read(tree, &report),
        System::ThreeCx => threecx::read(tree, &report),
    }?;
    if reading.systems.len() > 1 && !options.tenant.is_empty() {
        return Err(Error::of("--tenant", "names one tenant, so it needs --domain"));
    }
    let mut conversion = Conversion::new(system, reading.version);
    writer::write(&mut reading.systems, tree, &report, options, &mut conversion)?;
    if let Some(why) = conversion.manifest.warnings.first().filter(|_| conversion.tenants.is_empty()) {
        return Err(Error::of("no tenant is left", why));
    }
    balances::add(options, &report, &mut conversion.manifest.tenants)?;
    tree.report_unused(&report);
    let only = match reading.systems.as_slice() {
        [only] if system != System::FusionPbx => Some(only.tenant.as_str()),
        _ => None,
    };
    conversion.manifest.objects = report.objects(only);
    let folder::Manifest { objects, warnings, .. } = &mut conversion.manifest;
    let lost = objects.iter().filter(|one| one.kind == "balance" && one.target.is_none());
    warnings.extend(lost.map(|one| {
        format!("the balance of {} is not taken: {}", one.source, one.note.as_deref().unwrap_or_default())
    }));
    let restricted =
        objects.iter().filter(|one| one.note.as_ref().is_some_and(|note| note.contains(table::LOST))).count();
    warnings.extend((restricted > 0).then(|| {
        format!("objects that lose a restriction: {restricted}; search the report for \"{}\"", table::LOST)
    }));
    Ok(conversion)
}
