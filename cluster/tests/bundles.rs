//! Bundles of recordings on real nodes: folders, reads, repair, new nodes and backups.

use std::fs;
use std::path::{Path, PathBuf};

use crate::world::{World, tenant};
use tandem_cluster::{AudioQuery, Cluster};
use tandem_state::bundles::{BundleChange, BundleKey, BundleRow, folder_of};
use tandem_state::config::{ConfigChange, Recording};
use tandem_state::privacy::PrivacyAction;
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{ClusterTime, Command, Party, TenantId};

fn audio(nth: u8) -> Vec<u8> {
    vec![nth; 200_000]
}

/// Three nodes with the recordings 0 to 8. Two bundles, whose IDs interleave, have all but 2 and 8.
async fn world() -> (World, TenantId) {
    let world = World::three().await;
    world.until_apply_version_is_newest().await;
    world.propose(0, tenant("acme")).await.outcome.unwrap();
    let (node, acme) = (world.node(0), world.node(0).view().tenant_by_name("acme").unwrap().0);
    for nth in 0..9 {
        let (sound, start) = (node.store_file(audio(nth)).await.unwrap(), ClusterTime(nth.into()));
        let parties = vec![Party { number: format!("+44207946010{nth}"), ..Party::default() }];
        let recording = Recording { id: nth.to_string(), sound, start, parties, ..Recording::default() };
        world
            .propose(0, Command::Configure { changes: vec![ConfigChange::put("acme", recording)] })
            .await
            .outcome
            .unwrap();
    }
    for (number, ids) in [(1, "50"), (2, "3647"), (1, "1")] {
        let view = node.view();
        let row = |id: char| {
            BundleRow::of(&view, &AudioKey::new(acme, AudioKind::Recording, &id.to_string())).unwrap()
        };
        let edit = node.edit_bundle(&view, (acme, number)).await.unwrap();
        world.propose(0, edit.add(ids.chars().map(row).collect()).await.unwrap()).await.outcome.unwrap();
    }
    world.settle().await;
    (world, acme)
}

fn folder(data: &Path, key: BundleKey) -> PathBuf {
    data.join("files").join(folder_of(key))
}

fn audio_files(data: &Path, key: BundleKey) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder(data, key)).into_iter().flatten().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.file_name().unwrap().len() == 64).collect()
}

fn has_all(data: &Path, acme: TenantId) -> bool {
    [1, 2].map(|number| audio_files(data, (acme, number)).len()) == [3, 4]
}

/// The IDs of a list. Each recording has its audio.
async fn listed(node: &Cluster, query: AudioQuery) -> String {
    let (reader, view) = (node.audio(), node.view());
    let all = tokio::task::spawn_blocking(move || reader.list(&view, &query).collect::<Result<Vec<_>, _>>());
    let mut ids = String::new();
    for one in all.await.unwrap().unwrap() {
        let (id, file) = (one.row.id(), one.audio_file());
        assert!(node.file(file).await.unwrap() == Some(audio(id.parse().unwrap())), "recording {id}");
        assert_eq!(
            node.file_part(file, 199_999).await.unwrap().map(|(length, part)| (length, part.len())),
            Some((200_000, 1))
        );
        ids.push_str(id);
    }
    ids
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_list_merges_the_state_with_the_bundles_in_both_directions() {
    let (world, acme) = world().await;
    let (node, all) = (world.node(1), AudioQuery::all_of(acme, AudioKind::Recording));
    let after = |id: &str, is_descending| AudioQuery { after: Some(id.into()), is_descending, ..all.clone() };
    assert_eq!(node.view().config().recordings.len(), 2);
    assert_eq!(listed(node, all.clone()).await, "012345678");
    assert_eq!(listed(node, AudioQuery { is_descending: true, ..all.clone() }).await, "876543210");
    assert_eq!(
        [listed(node, after("4", false)).await, listed(node, after("4", true)).await],
        ["5678", "3210"]
    );
    assert_eq!(
        listed(node, AudioQuery { period: ClusterTime(1)..ClusterTime(4), ..all.clone() }).await,
        "123"
    );
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn each_node_keeps_its_folders_whole_across_damage_a_restart_and_a_deletion() {
    let (mut world, acme) = world().await;
    world.until("all folders", |world| (0..3).all(|at| has_all(&world.data(at), acme))).await;
    let damaged = audio_files(&world.data(1), (acme, 2)).remove(0);
    let intact = fs::read(&damaged).unwrap();
    fs::write(&damaged, b"rot").unwrap();
    assert_eq!(listed(world.node(1), AudioQuery::all_of(acme, AudioKind::Recording)).await, "012345678");
    world.until("the repair", |_| fs::read(&damaged).is_ok_and(|bytes| bytes == intact)).await;

    world.kill(2).await;
    let mut edit = world.node(0).edit_bundle(&world.node(0).view(), (acme, 1)).await.unwrap();
    edit.remove(|_| true);
    world.propose(0, edit.finish(BundleChange::Expire).await.unwrap()).await.outcome.unwrap();
    world.start(2).await;
    world.until("the removal", |world| (0..3).all(|at| !folder(&world.data(at), (acme, 1)).exists())).await;
    assert_eq!(audio_files(&world.data(2), (acme, 2)).len(), 4);
    assert_eq!(listed(world.node(2), AudioQuery::all_of(acme, AudioKind::Recording)).await, "234678");
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_erasure_deletes_an_index_that_was_replaced_before_a_restart() {
    const NUMBER: &str = "+442079460105";
    let (mut world, acme) = world().await;
    world.node(0).purge_log(world.node(0).applied()).await.unwrap();
    world.kill(0).await;
    world.start(0).await;
    let files = world.data(0).join("files");
    let naming = || {
        let all = fs::read_dir(&files).unwrap().filter_map(|entry| fs::read(entry.unwrap().path()).ok());
        all.filter(|bytes| String::from_utf8_lossy(bytes).contains(NUMBER)).count()
    };
    assert_eq!(naming(), 2);
    world.propose(0, PrivacyAction::Erase(acme, NUMBER.into()).into()).await.outcome.unwrap();
    let node = world.node(0).clone();
    tokio::task::spawn_blocking(move || node.delete_unreferenced_files(Default::default()))
        .await
        .unwrap()
        .unwrap();
    assert_eq!(naming(), 1, "the bundle's own index waits for the job");
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_new_node_and_a_restored_cluster_have_the_bundles() {
    let (world, acme) = world().await;
    let (data, new) = world.start_another("n4").await;
    world.until("the new node's folders", |_| has_all(&data.path().join("data"), acme)).await;
    new.shutdown().await;
    let (data, restored) = world.start_restored().await;
    assert!(has_all(&data.path().join("data"), acme));
    assert_eq!(listed(&restored, AudioQuery::all_of(acme, AudioKind::Recording)).await, "012345678");
    restored.shutdown().await;
    world.stop().await;
}
