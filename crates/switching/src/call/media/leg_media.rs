//! A leg's media end, and the SDP of both sides. Only the media code sees its keys and address families.

use std::net::{IpAddr, SocketAddr};

use tandem_media::plan::EndId;
use tandem_media::srtp::MasterKey;
use tandem_state::{LegId, MediaRecord};

use crate::call::leg::{OwnSdp, PeerSdp};

#[derive(Debug, Clone)]
pub(in crate::call) struct LegMedia {
    pub(in crate::call) end: EndId,
    /// The advertised address of the media end. `Leg::rtp_address` gives it in the party's address family.
    pub(in crate::call) local_address: SocketAddr,
    pub(in crate::call) local: OwnSdp,
    pub(in crate::call) remote: PeerSdp,
    pub(in crate::call) codec: String,
    /// The codecs that this node can transcode.
    pub(in crate::call) own_codecs: tandem_sip::sdp::own::Codecs,
    /// The source of the party's RTP, if neither its SDP nor the source of its SIP is that host.
    pub(in crate::call) rtp_host: Option<IpAddr>,
    pub(in crate::call) extra_streams: Vec<super::extra_streams::ExtraStream>,
    pub(super) families: super::family::Families,
    /// Our SRTP master key, if the leg is encrypted.
    pub(super) key: Option<MasterKey>,
    /// Our ICE and DTLS state, if the peer is a WebRTC client.
    pub(super) webrtc: Option<Box<super::webrtc::WebRtcState>>,
}

impl LegMedia {
    /// Derives the `o=` session ID from the leg ID. It is numeric and below 2^63, as some phones require.
    pub(in crate::call) fn new(id: LegId, end: EndId, address: SocketAddr) -> LegMedia {
        let session_id = u64::try_from(id.0 & u128::from(u64::MAX >> 1)).unwrap_or(1);
        LegMedia::restored(MediaRecord { session_id, ..MediaRecord::default() }, false, (end, address), 1)
    }

    pub(in crate::call) fn restored(
        record: MediaRecord,
        holds: bool,
        at: (EndId, SocketAddr),
        epoch: u64,
    ) -> LegMedia {
        let text = |text: String| (!text.is_empty()).then(|| text.into());
        LegMedia {
            end: at.0,
            local_address: at.1,
            local: OwnSdp::new(record.session_id, epoch, text(record.local_sdp)),
            remote: PeerSdp::restored(text(record.remote_sdp), holds),
            codec: record.codec,
            own_codecs: Default::default(),
            rtp_host: record.rtp_host,
            extra_streams: Vec::new(),
            families: Default::default(),
            key: None,
            webrtc: None,
        }
    }

    /// A ringing leg needs no stored SDP of ours: a successor sends a new offer.
    pub(in crate::call) fn record(&self, is_ringing: bool) -> MediaRecord {
        MediaRecord {
            local_sdp: self.local.text().filter(|_| !is_ringing).unwrap_or_default().to_owned(),
            remote_sdp: self.remote.text().unwrap_or_default().to_owned(),
            session_id: self.local.session_id(),
            session_version: self.local.version(),
            codec: self.codec.clone(),
            rtp_host: self.rtp_host,
        }
    }
}
