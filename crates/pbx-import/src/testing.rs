//! Converts small sources in memory, for the tests of the readers and the writer.

use serde_json::Value;

use crate::folder::Object;
use crate::{Conversion, Options, System, Tree};

/// The tenant `acme` at `acme.example` in the United Kingdom. FusionPBX's domains keep their own names.
pub(crate) fn options(system: System) -> Options {
    let own = |text: &str| if system == System::FusionPbx { String::new() } else { text.to_owned() };
    let (tenant, domain, country) = (own("acme"), own("acme.example"), own("44"));
    Options { tenant, domain, country, seed: "seed".into(), ..Options::default() }
}

pub(crate) fn convert<T: AsRef<[u8]>>(system: System, files: &[(&str, T)]) -> Conversion {
    crate::convert(system, &Tree::of(files), &options(system)).unwrap()
}

impl Conversion {
    /// A tenant of the apply file.
    pub(crate) fn tenant(&self, nth: usize) -> &Value {
        &self.tenants[nth]
    }

    /// The resource of the first tenant whose number, name or MAC address is `key`.
    pub(crate) fn resource(&self, list: &str, key: &str) -> &Value {
        let mut all = self.tenant(0)[list].as_array().into_iter().flatten();
        let found = all.find(|one| one.as_object().unwrap().values().next().unwrap() == key);
        found.unwrap_or_else(|| panic!("no {key} in the {list} of\n{}", self.yaml()))
    }

    /// The first line of the report whose source begins with `text`, or else contains it.
    pub(crate) fn object(&self, text: &str) -> &Object {
        let all = || self.manifest.objects.iter();
        let found = all()
            .find(|one| one.source.starts_with(text))
            .or_else(|| all().find(|one| one.source.contains(text)));
        found.unwrap_or_else(|| panic!("no {text} in {:#?}", self.manifest.objects))
    }
}
