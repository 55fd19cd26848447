//! The vendors' templates. To support another vendor, add a template to `crates/api/phones`, named as its phones request the
//! file, and its models to [`tandem_state::config::KeyLayout`].

use minijinja::Environment;
use serde::Serialize;
use tandem_api_core::problem::Problem;
use tandem_state::config::{Device, Resource as _};

/// The placeholder for the MAC address in a template's name.
const MAC: &str = "{mac}";
/// The placeholder for any model name. It comes before the MAC address.
const MODEL: &str = "{model}";

#[derive(Debug, Clone, Copy)]
pub(super) struct Template {
    vendor: &'static str,
    is_for_adapters: bool,
    name: &'static str,
    source: &'static [u8],
}

impl Template {
    pub(super) fn all() -> impl Iterator<Item = Template> {
        tandem_api_core::PHONE_TEMPLATES.iter().filter_map(|&(path, source)| {
            let (folder, name) = path.split_once('/')?;
            let of_adapters = folder.strip_suffix(".adapter");
            Some(Template {
                vendor: of_adapters.unwrap_or(folder),
                is_for_adapters: of_adapters.is_some(),
                name,
                source,
            })
        })
    }

    pub(super) fn named(vendor: &str, name: &str) -> Option<Template> {
        Template::all().find(|template| template.vendor == vendor && template.name == name)
    }

    pub(super) fn is_for(self, device: &Device) -> bool {
        self.vendor == device.vendor && self.is_for_adapters == device.key_layout().is_adapter
    }

    /// The name under which a device requests this file. `None` if the file is not one of its own.
    pub(super) fn file_of(self, device: &Device) -> Option<String> {
        let is_own = self.is_for(device) && self.name.contains(MAC);
        is_own.then(|| self.name.replace(MAC, &device.mac).replace(MODEL, &device.model))
    }

    /// The normalised MAC address in a requested file name, if the name has this template's form.
    pub(super) fn mac_in(self, file: &str) -> Option<String> {
        let (before, after) = self.name.split_once(MAC)?;
        let rest = file.strip_suffix(after)?;
        let mac = match before.split_once(MODEL) {
            Some((start, separator)) => rest.strip_prefix(start)?.rsplit_once(separator)?.1,
            None => rest.strip_prefix(before)?,
        };
        Some(Device::normalize_key(mac))
    }

    /// Whether this template is the requested file, and is the same for all phones of a model.
    pub(super) fn is_model_file(self, file: &str) -> bool {
        let Some((before, after)) = self.name.split_once(MODEL) else { return false };
        !self.name.contains(MAC) && file.starts_with(before) && file.ends_with(after)
    }

    pub(super) fn is_xml(self) -> bool {
        self.source.starts_with(b"<?xml")
    }

    pub(super) fn render(self, variables: &impl Serialize) -> Result<String, Problem> {
        let mut environment = Environment::new();
        environment.set_trim_blocks(true);
        environment.set_lstrip_blocks(true);
        environment.set_keep_trailing_newline(true);
        if self.is_xml() {
            environment.set_formatter(|out, _, value| {
                out.write_str(&escape_xml(&value.to_string())).map_err(minijinja::Error::from)
            });
        }
        let source = str::from_utf8(self.source).map_err(|_| Problem::internal())?;
        environment.render_str(source, variables).map_err(|error| {
            tracing::error!(template = self.name, %error, "cannot render a provisioning template");
            Problem::internal()
        })
    }
}

/// Escapes only what XML requires. minijinja would also escape the slashes of a URL, which a phone may not decode.
pub(super) fn escape_xml(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
