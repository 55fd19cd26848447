//! The sites and roles of a run's three nodes.

use super::NodeName;
use serde::Deserialize;

/// A cluster layout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Layout {
    /// n1 and n2 in `east`, and n3 in `west`.
    #[default]
    TwoPlusOne,
    /// n1 in `east`, n2 in `west`, and the witness n3 in `north`.
    Witness,
}

/// A site.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Site {
    East,
    West,
    North,
}

impl Site {
    /// The name in `tandem.toml`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Site::East => "east",
            Site::West => "west",
            Site::North => "north",
        }
    }
}

impl Layout {
    /// The site of node 0, 1 or 2.
    pub(crate) fn site(self, index: usize) -> Site {
        match (self, index) {
            (_, 0) | (Layout::TwoPlusOne, 1) => Site::East,
            (Layout::TwoPlusOne, _) | (Layout::Witness, 1) => Site::West,
            (Layout::Witness, _) => Site::North,
        }
    }

    /// The indices of a site's nodes.
    pub(crate) fn nodes_at(self, site: Site) -> Vec<usize> {
        (0..3).filter(|index| self.site(*index) == site).collect()
    }

    /// The number of full nodes. They have the lowest indices.
    pub(crate) fn full_nodes(self) -> usize {
        match self {
            Layout::TwoPlusOne => 3,
            Layout::Witness => 2,
        }
    }

    pub(crate) fn is_witness(self, index: usize) -> bool {
        index >= self.full_nodes()
    }

    /// Checks that phones can use these nodes.
    pub(super) fn check_phones(self, nodes: [NodeName; 2]) -> Result<(), String> {
        if nodes.iter().any(|node| self.is_witness(node.index())) {
            return Err("n3 is a witness and takes no calls".to_owned());
        }
        Ok(())
    }
}
