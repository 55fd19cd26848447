//! Makes `tandem doctor` report a missing `tandem-fax`, which `cargo install` does not build.

use std::time::Duration;

use tandem_cluster::Cluster;

/// The program can be installed while the node runs.
const INTERVAL: Duration = Duration::from_secs(5);

pub(super) async fn serve(cluster: Cluster) {
    let program = std::env::current_exe().unwrap_or_default();
    let folder = program.parent().unwrap_or(&program).display();
    let advice = format!(
        "install the Debian package, or run `make install` in a checkout. After `cargo install --git`, clone the \
         same repository, run `apt install libspandsp-dev libtiff-dev libseccomp-dev poppler-utils`, and then \
         `fax/build.sh {folder}`"
    );
    loop {
        let fault =
            format!("tandem-fax is not in {folder} or in PATH: this node cannot send or receive faxes");
        cluster.warn("fax", (!tandem_actors::has_fax_program()).then_some(fault).into_iter(), &advice);
        tokio::time::sleep(INTERVAL).await;
    }
}
