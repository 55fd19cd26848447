//! The root of the supervision tree: `Node` -> endpoints, follower, media control, tenants.

use std::sync::Arc;

use ractor::{Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use tandem_transport::rtp::Event;

use crate::calls::Calls;
use crate::calls::media_events::MediaControl;
use crate::follower::{Follower, Followers};
use crate::sip::endpoint::{Dispatch, EndpointActor};
use crate::supervision::handle::Supervision;
use crate::supervision::intensity::Intensity;
use crate::supervision::tenants::Tenants;

/// The maximum number of restarts of the root's children within a minute. Above it the process exits, and systemd
/// starts a new one.
const RESTARTS_MAX: usize = 10;
const SPAN_MS: u64 = 60_000;

pub(crate) struct Node;

/// The arguments of the root's children.
pub(crate) struct Handles {
    pub(crate) supervision: Arc<Supervision>,
    pub(crate) dispatch: Arc<Dispatch>,
    pub(crate) followers: Arc<Followers>,
    pub(crate) calls: Arc<Calls>,
}

/// A message to the root actor.
pub(crate) enum FromMedia {
    /// An event from the RTP workers.
    Event(Event),
}

pub(crate) struct Tree {
    handles: Handles,
    children: Vec<(ActorId, Kind)>,
    media: Option<ActorRef<Event>>,
    intensity: Intensity,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// The endpoint with this index.
    Endpoint(usize),
    Follower,
    Media,
    Tenants,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Kind::Endpoint(_) => "endpoint",
            Kind::Follower => "follower",
            Kind::Media => "media",
            Kind::Tenants => "tenants",
        }
    }
}

impl Actor for Node {
    type Msg = FromMedia;
    type State = Tree;
    type Arguments = Handles;

    async fn pre_start(
        &self,
        myself: ActorRef<FromMedia>,
        handles: Handles,
    ) -> Result<Tree, ActorProcessingErr> {
        let intensity = Intensity::new(RESTARTS_MAX, SPAN_MS);
        let mut tree = Tree { handles, children: Vec::new(), media: None, intensity };
        // Start `Tenants` first: the follower finds bindings that need actors.
        let endpoints = (0..tree.handles.dispatch.client.endpoints.len()).map(Kind::Endpoint);
        let kinds = std::iter::once(Kind::Tenants).chain(endpoints).chain([Kind::Media, Kind::Follower]);
        for kind in kinds.collect::<Vec<_>>() {
            tree.start(kind, myself.get_cell()).await?;
        }
        Ok(tree)
    }

    async fn handle(
        &self,
        _: ActorRef<FromMedia>,
        message: FromMedia,
        tree: &mut Tree,
    ) -> Result<(), ActorProcessingErr> {
        let FromMedia::Event(event) = message;
        if let Some(media) = &tree.media {
            let _ = media.cast(event);
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<FromMedia>,
        event: SupervisionEvent,
        tree: &mut Tree,
    ) -> Result<(), ActorProcessingErr> {
        let SupervisionEvent::ActorFailed(cell, error) = event else { return Ok(()) };
        let Some(at) = tree.children.iter().position(|(id, _)| *id == cell.get_id()) else { return Ok(()) };
        let (_, kind) = tree.children.swap_remove(at);
        tracing::error!(kind = kind.name(), %error, "an actor panicked and will be restarted");
        metrics::counter!("tandem_actor_restarts_total", "kind" => kind.name()).increment(1);
        if !tree.intensity.allow(tree.handles.supervision.node.now().steady_ms) {
            tracing::error!("too many panics: exiting so that the node is restarted");
            std::process::exit(EXIT_BROKEN);
        }
        tree.start(kind, myself.get_cell()).await
    }
}

/// The exit status when the supervision tree gives up.
const EXIT_BROKEN: i32 = 70;

impl Tree {
    async fn start(&mut self, kind: Kind, supervisor: ActorCell) -> Result<(), ActorProcessingErr> {
        let Handles { supervision, dispatch, followers, calls } = &self.handles;
        let id = match kind {
            Kind::Endpoint(index) => {
                Actor::spawn_linked(None, EndpointActor, (Arc::clone(dispatch), index), supervisor)
                    .await?
                    .0
                    .get_id()
            }
            Kind::Follower => {
                Actor::spawn_linked(None, Follower, Arc::clone(followers), supervisor).await?.0.get_id()
            }
            Kind::Tenants => {
                Actor::spawn_linked(None, Tenants, Arc::clone(supervision), supervisor).await?.0.get_id()
            }
            Kind::Media => {
                let (media, _) =
                    Actor::spawn_linked(None, MediaControl, Arc::clone(calls), supervisor).await?;
                self.media = Some(media.clone());
                media.get_id()
            }
        };
        self.children.push((id, kind));
        Ok(())
    }
}
