//! HTTP clients that must not share connections.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use tandem_transport::http::HttpClient;

/// With more clients, the one that was unused for longest is dropped.
const CLIENTS_MAX: usize = 256;

/// One client for each key, the last used one first.
#[derive(Default)]
pub(crate) struct Clients<K>(Mutex<VecDeque<(K, HttpClient)>>);

impl<K: PartialEq> Clients<K> {
    /// The key's client, or else the result of `make`.
    pub(crate) fn get(&self, key: K, make: impl FnOnce(&K) -> HttpClient) -> HttpClient {
        let mut clients = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = clients.iter().position(|(own, _)| *own == key).and_then(|at| clients.remove(at));
        let client = known.map_or_else(|| make(&key), |(_, client)| client);
        clients.push_front((key, client.clone()));
        clients.truncate(CLIENTS_MAX);
        client
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_has_its_own_client_until_it_is_the_oldest_of_too_many() {
        let clients = Clients::default();
        let is_new = |key: usize| {
            let mut is_new = false;
            clients.get(key, |_| {
                is_new = true;
                HttpClient::default()
            });
            is_new
        };
        assert_eq!([0, 1, 0].map(is_new), [true, true, false]);
        assert!((2..=CLIENTS_MAX).all(is_new));
        assert_eq!([0, 1].map(is_new), [false, true]);
    }
}
