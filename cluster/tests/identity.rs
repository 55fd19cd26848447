//! Node identity, tested with real nodes, TLS and files: copied and restored directories, tokens, removed nodes and
//! keys.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use crate::world::{World, tenant};
use tandem_cluster::{Cluster, JoinError, Level, PeerError, ReplaceCaError, RotateError, StartError};
use tandem_state::{Principal, Role};
use tokio::net::TcpSocket;

const MINUTE: Duration = Duration::from_secs(60);

/// Copies a directory. Existing top-level files are overwritten in place, as `cp` does, so they keep their inodes.
pub(crate) fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let there = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            let _ = std::fs::remove_dir_all(&there);
            copy(&entry.path(), &there);
        } else {
            std::fs::write(there, std::fs::read(entry.path()).unwrap()).unwrap();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_copied_directory_does_not_start_and_the_original_does() {
    let mut world = World::three().await;
    world.kill(2).await;
    let copied = tempfile::tempdir().unwrap();
    copy(&world.data(2), &copied.path().join("data"));
    let error = world.start_at(2, &copied.path().join("data")).await.err().unwrap();
    assert!(matches!(error, StartError::Copied(_)), "{error}");
    assert!(error.to_string().contains("join as a new node"), "{error}");
    world.restart(2).await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_locked_or_wiped_data_directory_does_not_start() {
    let mut world = World::three().await;
    let error = world.start_at(2, &world.data(2)).await.err().unwrap();
    assert!(matches!(error, StartError::InUse(_)), "{error}");
    assert!(tandem_cluster::init(&world.data(2)).is_err(), "init must refuse a running node's directory");
    let former = world.node(2).node_id();
    world.kill(2).await;
    std::fs::remove_dir_all(world.data(2)).unwrap();
    let error = world.start_at(2, &world.data(2)).await.err().unwrap();
    assert!(matches!(error, StartError::NotPrepared(_)), "{error}");
    let token = world.node(0).invite(Role::Full, MINUTE).await.unwrap();
    let joined = tandem_cluster::join(&world.data(2), &token, "").await.unwrap();
    assert_ne!(joined.node_id, former);
    world.stop().await;
}

/// If the first node accepted an empty log, it would bootstrap the cluster a second time, alone.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_lost_its_log_does_not_start_even_if_it_bootstrapped_the_cluster() {
    let mut world = World::three().await;
    for at in [0, 2] {
        world.kill(at).await;
        let (raft, aside) = (world.data(at).join("raft"), world.data(at).join("aside"));
        std::fs::rename(&raft, &aside).unwrap();
        for is_made in [false, true] {
            if is_made {
                std::fs::create_dir(&raft).unwrap();
            }
            let started = world.start_error(at).await;
            let examined = tandem_cluster::examine(&world.data(at)).await.err().unwrap().to_string();
            for error in [started, examined] {
                assert!(error.contains(&format!("{} lacks all of its log", raft.display())), "{error}");
                assert!(error.contains("cluster remove"), "{error}");
            }
            // The failed start created no empty log, which the next start would trust.
            assert!(std::fs::read_dir(&raft).map_or(0, Iterator::count) == 0);
        }
        std::fs::remove_dir(&raft).unwrap();
        std::fs::rename(&aside, &raft).unwrap();
        world.restart(at).await;
    }
    world.assert_equal().await;
    world.stop().await;
}

/// Covers another node's secrets in the data directory, and secrets that are world-readable.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_starts_only_with_its_own_secrets_and_restricts_their_permissions() {
    use std::os::unix::fs::PermissionsExt;
    let mut world = World::three().await;
    let [own, others] = [2, 1].map(|at| world.data(at).join("secrets.json"));
    world.kill(2).await;
    let kept = std::fs::read(&own).unwrap();
    std::fs::copy(others, &own).unwrap();
    let error = world.start_at(2, &world.data(2)).await.err().unwrap();
    assert!(matches!(error, StartError::Secrets(_)), "{error}");
    assert!(error.to_string().contains(&*own.to_string_lossy()), "{error}");
    std::fs::write(&own, kept).unwrap();
    std::fs::set_permissions(&own, std::fs::Permissions::from_mode(0o644)).unwrap();
    world.restart(2).await;
    assert_eq!(std::fs::metadata(&own).unwrap().permissions().mode() & 0o777, 0o600);
    world.stop().await;
}

/// The directory is restored into the same files, so neither birth time nor inode reveals it. It is then started as
/// often as the original was, so the incarnation does not reveal it either.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_restored_data_directory_must_join_as_a_new_node() {
    let mut world = World::three().await;
    let restored = world.node(2).node_id();
    world.kill(2).await;
    let backup = tempfile::tempdir().unwrap();
    copy(&world.data(2), backup.path());
    world.restart(2).await;
    world.until_apply_version_is_newest().await;
    let committed = world.propose(0, tenant("acme")).await;
    world
        .until_known("the cluster knows the node's durable position", restored, |state| {
            state.nodes.leases().get(&restored).is_some_and(|lease| lease.mark.position >= committed.position)
        })
        .await;
    world.kill(2).await;
    copy(backup.path(), &world.data(2));
    let node = world.start_at(2, &world.data(2)).await.unwrap();
    let why = tokio::time::timeout(Duration::from_secs(20), node.failed()).await.unwrap();
    assert!(why.contains("its data directory is an older copy"), "{why}");
    assert!(why.contains("join it as a new node"), "{why}");
    node.shutdown().await;
    world.stop().await;
}

/// The tail of the newest log file is lost. The node had just acknowledged it, and no lease renewal has reported it
/// yet.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_lost_its_log_tail_must_join_as_a_new_node() {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    // The log keeps every change of membership. Without one of them, the node would not even start.
    world.propose(0, tenant("kept")).await;
    world.settle().await;
    let victim = (world.leader().await + 1) % 3;
    let kept = world.log_bytes(victim);
    // Losing only unacknowledged entries, such as the lease release or a renewal, would be harmless.
    for name in ["lost", "also-lost"] {
        world.propose(0, tenant(name)).await;
        world.settle().await;
    }
    world.kill(victim).await;
    world.truncate_log(victim, kept);
    let node = world.start_at(victim, &world.data(victim)).await.unwrap();
    let why = tokio::time::timeout(Duration::from_secs(20), node.failed()).await.unwrap();
    assert!(why.contains("has lost writes"), "{why}");
    assert!(why.contains("join it as a new node"), "{why}");
    node.shutdown().await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_removed_node_is_refused_although_its_certificate_is_valid() {
    let mut world = World::three().await;
    let leader = world.leader().await;
    let (gone, stays) = ((leader + 1) % 3, (leader + 2) % 3);
    let removed = world.node(gone).node_id();
    world.kill(gone).await;
    world.node(leader).remove(removed).await.unwrap();
    let node = world.start_at(gone, &world.data(gone)).await.unwrap();
    let mut last = None;
    for _ in 0..200 {
        let request = node.call_peer(world.node(stays).node_id(), "hello".into(), MINUTE / 60);
        last = Some(request.await);
        match &last {
            Some(Err(PeerError::Unreachable(why))) if why.contains("was removed from the cluster") => {
                node.shutdown().await;
                return world.stop().await;
            }
            _ => tokio::time::sleep(Duration::from_millis(50)).await,
        }
    }
    panic!("the removed node is still accepted: {last:?}");
}

/// Opens more than 1,000 silent connections a second from fifty loopback addresses, until the result is dropped.
fn flood(to: [SocketAddr; 3]) -> tokio::task::JoinSet<()> {
    let mut flooders = tokio::task::JoinSet::new();
    for (number, to) in (0..150_u8).zip(to.into_iter().cycle()) {
        flooders.spawn(async move {
            loop {
                let socket = TcpSocket::new_v4().unwrap();
                socket.bind(([127, 0, 2, number % 50 + 1], 0).into()).unwrap();
                let stream = socket.connect(to).await;
                tokio::time::sleep(Duration::from_millis(100)).await;
                drop(stream);
            }
        });
    }
    flooders
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn nodes_restart_and_join_during_a_flood_of_unauthenticated_connections() {
    let mut world = World::three().await;
    let flooders = flood([0, 1, 2].map(|at| world.node(at).address()));
    world.kill(2).await;
    world.propose(0, tenant("acme")).await.outcome.unwrap();
    world.restart(2).await;
    let (_dir, joined) = world.start_another("n4").await;
    assert!(joined.announced(Duration::from_secs(20)).await);
    drop(flooders);
    joined.shutdown().await;
    world.stop().await;
}

/// The result of a node's `forks` health check.
async fn forks(node: &Cluster) -> Option<(Level, String)> {
    let found = node.doctor().await.into_iter().find(|finding| finding.check == "forks")?;
    Some((found.level, found.what))
}

async fn until_it_sees_another_fork(node: &Cluster, name: &str) {
    for _ in 0..800 {
        if let Some((Level::Failure, what)) = forks(node).await {
            return assert!(what.contains(&format!("{name} (fork ")), "{what}");
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("not seen: {:?}", forks(node).await);
}

/// Two survivors are forced separately, which gives two clusters with the same ID and generation.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn separately_forced_survivors_never_merge_and_both_report_the_fork() {
    let mut world = World::three().await;
    world.propose(0, tenant("before")).await.outcome.unwrap();
    world.settle().await;
    assert_eq!(forks(world.node(1)).await, None);
    assert_eq!(world.node(1).view().archive.recovered_at(), None);
    let before = (1..3).map(|at| world.node(at).view().position).min().unwrap();
    for at in 0..3 {
        world.kill(at).await;
    }
    let names = |names: [&str; 2]| names.map(str::to_owned);
    let one = tandem_cluster::force_quorum(
        &world.data(1),
        &names(["n1", "n3"]),
        tandem_cluster::MissingHistory::Refuse,
    )
    .await
    .unwrap();
    let other = tandem_cluster::force_quorum(
        &world.data(2),
        &names(["n1", "n2"]),
        tandem_cluster::MissingHistory::Refuse,
    )
    .await
    .unwrap();
    assert_eq!((one.generation, other.generation), (2, 2));
    assert_ne!(one.fork, other.fork);

    world.restart(1).await;
    let (level, what) = forks(world.node(1)).await.unwrap();
    assert_eq!(level, Level::Ok, "{what}");
    world.restart(2).await;
    until_it_sees_another_fork(world.node(1), "n3").await;
    until_it_sees_another_fork(world.node(2), "n2").await;
    for (at, forced, name) in [(1, &one, "left"), (2, &other, "right")] {
        let status = world.node(at).status().await;
        assert_eq!((status.generation, status.fork.as_deref()), (2, Some(&*forced.fork)));
        assert_eq!((status.nodes.len(), status.quorum), (1, true), "{status:#?}");
        world.propose(at, tenant(name)).await.outcome.unwrap();
        let recovered_at = world.node(at).view().archive.recovered_at();
        assert!(recovered_at.is_some_and(|position| position > before), "{recovered_at:?}");
    }
    assert!(world.node(1).view().tenant_by_name("right").is_none());
    assert!(world.node(2).view().tenant_by_name("left").is_none());

    // The excluded node learns of it from either survivor and stops. A joining node belongs to the fork that it joins.
    let lost = world.start_at(0, &world.data(0)).await.unwrap();
    let why = tokio::time::timeout(Duration::from_secs(20), lost.failed()).await.unwrap();
    assert!(why.contains("generation 2 of this cluster was forced without this node"), "{why}");
    lost.shutdown().await;
    let (_dir, joined) = world.start_another_at(2, "n4").await;
    assert!(joined.announced(Duration::from_secs(20)).await);
    assert_eq!(joined.status().await.fork.as_deref(), Some(&*other.fork));
    joined.shutdown().await;
    world.stop().await;
}

/// Produces the state that an interrupted and repeated `force-quorum` leaves.
fn force_once_more(data: &std::path::Path) {
    let file = data.join("identity.json");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace("\"generation\": 2", "\"generation\": 3")).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn separately_forced_survivors_of_different_generations_report_the_fork() {
    let mut world = World::three().await;
    world.settle().await;
    for at in 0..3 {
        world.kill(at).await;
    }
    let names = |names: [&str; 2]| names.map(str::to_owned);
    tandem_cluster::force_quorum(
        &world.data(1),
        &names(["n1", "n3"]),
        tandem_cluster::MissingHistory::Refuse,
    )
    .await
    .unwrap();
    tandem_cluster::force_quorum(
        &world.data(2),
        &names(["n1", "n2"]),
        tandem_cluster::MissingHistory::Refuse,
    )
    .await
    .unwrap();
    force_once_more(&world.data(2));
    world.restart(1).await;
    world.restart(2).await;
    assert_eq!(world.node(2).status().await.generation, 3);
    until_it_sees_another_fork(world.node(1), "n3").await;
    until_it_sees_another_fork(world.node(2), "n2").await;
    world.stop().await;
}

/// Replaces the address in a token with another node's.
fn redirect_token(token: &str, made_by: &Cluster, other: &Cluster) -> String {
    let hex = |node: &Cluster| -> String {
        node.address().to_string().bytes().map(|byte| format!("{byte:02x}")).collect()
    };
    let redirected = token.replace(&hex(made_by), &hex(other));
    assert_ne!(redirected, token);
    redirected
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn each_invalid_join_token_gets_a_specific_error() {
    let world = World::three().await;
    let dir = tempfile::tempdir().unwrap();
    let mut tries = 0;
    let mut join = async |token: &str| {
        tries += 1;
        tandem_cluster::join(&dir.path().join(tries.to_string()), token, "").await
    };
    let token = world.node(0).invite(Role::Witness, MINUTE).await.unwrap();
    let joined = join(&token).await.unwrap();
    assert_eq!((joined.role, joined.cluster_id), (Role::Witness, world.node(0).cluster_id()));
    let used = join(&token).await.unwrap_err().to_string();
    assert!(used.contains("the token was used already"), "{used}");

    let late = world.node(0).invite(Role::Full, Duration::ZERO).await.unwrap();
    let expired = join(&late).await.unwrap_err().to_string();
    assert!(expired.contains("the token has expired"), "{expired}");

    let made_by_two = world.node(1).invite(Role::Full, MINUTE).await.unwrap();
    let of_other = World::one().await;
    let other = of_other.node(0).invite(Role::Full, MINUTE).await.unwrap();
    let redirected = redirect_token(&other, of_other.node(0), world.node(0));
    let wrong = join(&redirected).await.unwrap_err();
    assert!(matches!(wrong, JoinError::Unreachable { .. }), "{wrong}");
    assert!(wrong.to_string().contains("not the one that the token names"), "{wrong}");
    let redirected = redirect_token(&made_by_two, world.node(1), world.node(0));
    let unknown = join(&redirected).await.unwrap_err().to_string();
    assert!(unknown.contains("unknown to the node that issued it"), "{unknown}");
    assert!(matches!(join("hello").await, Err(JoinError::BadToken)));
    of_other.stop().await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_cluster_key_is_changed_once_every_member_has_the_new_one() {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    let keys = |world: &World| [0, 1, 2].map(|at| world.node(at).derived_key("test"));
    let first = keys(&world);
    assert_eq!(first, [first[0]; 3]);

    let me = |world: &World| Principal::Node(world.node(1).node_id());
    let id = world.node(1).rotate_key(me(&world)).await.unwrap();
    world.settle().await;
    let second = keys(&world);
    assert_eq!(second, [second[0]; 3]);
    assert_ne!(second[0], first[0]);
    assert!((0..3).all(|at| world.node(at).view().nodes.cluster_key() == Some(id)));

    world.kill(2).await;
    let refused = world.node(1).rotate_key(me(&world)).await.unwrap_err();
    assert!(matches!(&refused, RotateError::Unreached { node, .. } if node == "n3"), "{refused}");
    world.restart(2).await;
    assert_eq!(keys(&world), second);

    let token = world.node(0).invite(Role::Full, MINUTE).await.unwrap();
    let dir = tempfile::tempdir().unwrap();
    tandem_cluster::join(&dir.path().join("data"), &token, "").await.unwrap();
    let joined = world.start_at(3, &dir.path().join("data")).await.unwrap();
    assert!(joined.announced(Duration::from_secs(20)).await);
    assert_eq!(joined.derived_key("test"), second[0]);
    joined.shutdown().await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn certificates_renew_automatically_and_nodes_stay_connected() {
    let mut world = World::three().await;
    // This lifetime is far longer than that of the certificates from `init` and `join`, so all are due for renewal at
    // once.
    world.timing.iter_mut().for_each(|timing| timing.certificate = 400 * 24 * 60 * MINUTE);
    for at in 0..3 {
        let before = std::fs::read(world.data(at).join("secrets.json")).unwrap();
        world.kill(at).await;
        world.restart(at).await;
        assert_ne!(std::fs::read(world.data(at).join("secrets.json")).unwrap(), before);
    }
    let committed = world.propose(1, tenant("acme")).await;
    assert!(committed.outcome.is_ok());
    world.settle().await;
    world.assert_equal().await;
    world.stop().await;
}

/// A witness does not hold the CA's key, so full nodes issue its certificates.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_witness_is_given_its_next_certificate_by_a_full_node() {
    let mut world = World::three().await;
    let token = world.node(0).invite(Role::Witness, MINUTE).await.unwrap();
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    tandem_cluster::join(&data, &token, "").await.unwrap();
    let text = std::fs::read_to_string(data.join("secrets.json")).unwrap();
    assert!(!text.contains("\"ca_key\""));
    world.timing.iter_mut().for_each(|timing| timing.certificate = 400 * 24 * 60 * MINUTE);
    let witness = world.start_at(3, &data).await.unwrap();
    assert!(witness.announced(Duration::from_secs(20)).await);
    let error = witness.invite(Role::Full, MINUTE).await.unwrap_err();
    assert!(error.to_string().contains("is a witness"), "{error}");
    for _ in 0..400 {
        if std::fs::read_to_string(data.join("secrets.json")).unwrap() != text {
            witness.shutdown().await;
            return world.stop().await;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("the witness's certificate was not renewed");
}

fn authority(node: &Cluster) -> Vec<u8> {
    node.own_certificate().0.pop().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_ca_is_replaced_on_full_nodes_and_a_witness_and_the_old_one_is_refused() {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("witness");
    let token = world.node(0).invite(Role::Witness, MINUTE).await.unwrap();
    tandem_cluster::join(&data, &token, "").await.unwrap();
    let witness = world.start_at(3, &data).await.unwrap();
    assert!(witness.announced(Duration::from_secs(20)).await);
    assert_eq!(witness.replace_ca().await, Err(ReplaceCaError::Witness));

    let (old, secrets) = (authority(&witness), world.data(2).join("secrets.json"));
    let old_secrets = std::fs::read(&secrets).unwrap();
    let old_token = world.node(0).invite(Role::Full, MINUTE).await.unwrap();
    world.kill(2).await;
    let refused = world.node(1).replace_ca().await.unwrap_err();
    assert!(matches!(&refused, ReplaceCaError::Member { node, .. } if node == "n3"), "{refused}");
    assert_eq!(authority(world.node(1)), old);
    world.restart(2).await;

    let (one, other) = tokio::join!(world.node(0).replace_ca(), world.node(1).replace_ca());
    assert!(one.is_ok() || other.is_ok(), "{one:?} {other:?}");
    let new = authority(&witness);
    assert!(new != old && (0..3).all(|at| authority(world.node(at)) == new));
    assert!(!std::fs::read_to_string(data.join("secrets.json")).unwrap().contains("\"ca_key\""));
    world.propose(2, tenant("acme")).await.outcome.unwrap();
    assert!(tandem_cluster::join(&dir.path().join("late"), &old_token, "").await.is_err());
    let (_dir, joined) = world.start_another_at(2, "n5").await;
    assert!(joined.announced(Duration::from_secs(20)).await);

    // The node is still a member, so only its certificate can be the reason.
    world.kill(2).await;
    std::fs::write(&secrets, old_secrets).unwrap();
    let outdated = world.start_at(2, &world.data(2)).await.unwrap();
    let error = outdated.call_peer(world.node(0).node_id(), "hello".into(), MINUTE).await.unwrap_err();
    assert!(error.to_string().contains("or by one that was replaced"), "{error}");
    for node in [outdated, joined, witness] {
        node.shutdown().await;
    }
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn swapped_peer_addresses_are_refused() {
    let world = World::three().await;
    let with = |n2: usize, n3: usize| {
        [("n2".to_owned(), world.node(n2).address()), ("n3".to_owned(), world.node(n3).address())]
    };
    let refusal = world.node(0).set_peer_addresses(&with(2, 1)).await.unwrap_err();
    assert!(refusal.contains("is not node n2"), "{refusal}");
    world.node(0).set_peer_addresses(&with(1, 2)).await.unwrap();
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_lost_node_that_returns_after_the_ca_was_replaced_stays_out() {
    let mut world = forced_with_a_new_ca().await;
    world.node(0).replace_ca().await.unwrap();
    world.start(1).await;
    let why = tokio::time::timeout(Duration::from_secs(60), world.node(1).failed()).await.unwrap();
    assert!(why.contains("generation 2") && world.node(1).is_out_for_good(), "{why}");
    world.stop().await;
}

/// n1 is the survivor.
async fn forced_with_a_new_ca() -> World {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    world.settle().await;
    for at in 0..3 {
        world.kill(at).await;
    }
    let (lost, missing) = (["n2", "n3"].map(str::to_owned), tandem_cluster::MissingHistory::Refuse);
    tandem_cluster::force_quorum(&world.data(0), &lost, missing).await.unwrap();
    world.restart(0).await;
    world.until("n1 is alone", |world| world.node(0).view().nodes.records().len() == 1).await;
    world.node(0).replace_ca().await.unwrap();
    world
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_lost_node_that_cannot_be_told_is_alerted_until_it_is_salvaged() {
    let mut world = forced_with_a_new_ca().await;
    std::fs::remove_file(world.data(0).join("former-credentials")).unwrap();
    world.start(1).await;
    let alerted = async |world: &World| {
        let lost = world.node(0).status().await.recovery.lost_nodes;
        Vec::from_iter(lost.into_iter().filter(|one| one.needs_salvage).map(|one| one.name))
    };
    let deadline = std::time::Instant::now() + Duration::from_secs(60);
    while alerted(&world).await != ["n2"] {
        assert!(std::time::Instant::now() < deadline, "no alert is raised");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    world.kill(1).await;
    let salvaged = tandem_cluster::salvage(&(&world.data(1)).into()).await.unwrap();
    world.node(0).note_salvaged(&salvaged.receipt.unwrap()).unwrap();
    assert_eq!(alerted(&world).await, [""; 0]);
    world.stop().await;
}
