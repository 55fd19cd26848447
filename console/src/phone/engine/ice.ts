// The TURN servers, which carry a call's media if the network has no UDP path to the node. The node is ICE-lite and has
// a reachable address, so the browser needs no STUN server.

let iceServers: RTCIceServer[] = [];

export function setIceServers(current: RTCIceServer[]): void {
  iceServers = current;
}

export const connectionSettings = (): RTCConfiguration => ({ iceServers });

/** Gives a connection the current credentials. A relay outlives its credentials, but an ICE restart needs a new one. */
export function renewIceServers(connection: RTCPeerConnection): void {
  const settings = connection.getConfiguration();
  if (settings.iceServers?.[0]?.username === iceServers[0]?.username) return;
  try {
    connection.setConfiguration({ ...settings, iceServers });
  } catch (error) {
    // The re-INVITE must go on, because a call over UDP needs no relay.
    reportError(error);
  }
}
