#!/usr/bin/env bash
# Makes a release with a test key, checks it as a user would, and runs its image. As root: try.sh PROGRAM TANDEM_PHONES
# MANUAL names the output of `make docs`.
set -eu -o pipefail
[ $# = 2 ] || { echo "usage: try.sh PROGRAM TANDEM_PHONES" >&2; exit 2; }
here=$(realpath "$(dirname "$0")") program=$1 phones=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
dist=$work/dist
version=$("$program" --version | cut -d' ' -f2)
export GNUPGHOME=$work/gnupg DPKG_DEB_COMPRESSOR_TYPE=none
TANDEM_SIGNING_KEY=$("$here/test-key.sh" "$GNUPGHOME")
export TANDEM_SIGNING_KEY
unset TANDEM_MAINTAINER
# This test runs offline. try-advisories.sh tests the check itself.
export TANDEM_SKIP_ADVISORIES=1

step() {
    local name=$1 began=$SECONDS
    shift
    "$@" >"$work/said" 2>&1 || { echo "FAILED  $name"; cat "$work/said"; exit 1; }
    echo "ok      $name ($((SECONDS - began)) s)"
}

# fails_with TEXT COMMAND...
fails_with() {
    local text=$1 said
    shift
    ! said=$("$@" 2>&1) && echo "$said" && grep -qF "$text" <<<"$said"
}

needs_a_key() {
    TANDEM_SIGNING_KEY='' fails_with "set TANDEM_SIGNING_KEY" "$here/build.sh" "$program" "$dist" &&
        TANDEM_SIGNING_KEY=unknown fails_with "no secret key" "$here/build.sh" "$program" "$dist" && [ ! -e "$dist" ]
}

needs_the_advisories() {
    TANDEM_SKIP_ADVISORIES='' TANDEM_ADVISORY_DB=$work/missing \
        fails_with "release: " "$here/build.sh" "$program" "$dist" >"$work/refusal" &&
        grep -E 'is not a git clone|needs cargo-deny' "$work/refusal" && [ ! -e "$dist" ]
}

builds_with_a_warning() {
    "$here/build.sh" "$program" "$dist" 2>&1 | tee "$work/built" && grep -q 'NOT checked for advisories' "$work/built"
}

checksums_hold() (
    cd "$dist" && gpgv --keyring ./tandem.gpg SHA256SUMS.asc SHA256SUMS && sha256sum --check --strict SHA256SUMS &&
        [ "$(grep -cE '\.(deb|oci\.tar|cdx\.json|gpg)$' SHA256SUMS)" = 5 ]
)

# Downloads the packages from the repository, with an apt that has only that source: download KEYRING
download() (
    root=$(mktemp -d -p "$work") && cd "$root" &&
        mkdir -p etc/apt/{apt.conf.d,preferences.d,sources.list.d} var/lib/{apt/lists,dpkg} var/cache/apt/archives &&
        printf 'Dir "%s";\nAPT::Sandbox::User "root";\n' "$root" >apt.conf &&
        echo "deb [signed-by=$1] copy:$dist/apt stable main" >etc/apt/sources.list &&
        export APT_CONFIG=$root/apt.conf LC_ALL=C &&
        apt-get update --error-on=any && apt-get download tandem tandem-g729 &&
        cmp tandem_*.deb "$dist"/tandem_*.deb && cmp tandem-g729_*.deb "$dist"/tandem-g729_*.deb
)

refuses_another_key() {
    "$here/test-key.sh" "$work/other" && gpg --homedir "$work/other" --export >"$work/other.gpg" &&
        fails_with "is not signed" download "$work/other.gpg"
}

# The SBOM's script has validated it against the schema.
sbom_lists_each_kind() {
    jq --exit-status --arg version "$version" '
        [.components[].name] as $names
        | .metadata.component.version == $version
        and ["tokio", "rust-std", "react", "Inter", "Unicode CLDR"] - $names == []
        and $names - ["proptest", "serde_derive", "windows-sys", "vite"] == $names' "$dist"/*.cdx.json
}

names_its_maintainer() {
    [ "$(dpkg-deb --field "$dist"/tandem_*.deb Maintainer)" = 'Tandem test key <test@tandem.example>' ] &&
        [ "$(TANDEM_MAINTAINER='A & B <a@b.example>' "$here/maintainer.sh")" = 'A & B <a@b.example>' ] &&
        TANDEM_MAINTAINER=nobody fails_with "is not NAME <ADDRESS>" "$here/maintainer.sh"
}

has_licence_texts() {
    local texts=$work/files/usr/share/doc/tandem/licenses listed title
    dpkg-deb --extract "$dist"/tandem_*.deb "$work/files" && [ -s "$texts/rust-standard-library.html" ] &&
        listed=$(jq -r '.components[] | select(.purl // "" | test("^pkg:(cargo|npm|pypi)/"))
            | "\(.name) \(.version) "' "$dist"/*.cdx.json) || return
    while IFS= read -r title; do
        grep -qF -- "$title" "$texts/third-party.txt" || { echo "no text for $title"; return 1; }
    done <<<"$listed"
    grep -q 'Xiph.Org' "$texts/third-party.txt" && grep -q 'SIL OPEN FONT LICENSE' "$texts/third-party.txt"
}

keeps_the_gpl_apart() {
    [ "$(dpkg-deb --field "$dist"/tandem_*.deb Suggests)" = tandem-g729 ] &&
        [[ $(dpkg-deb --field "$dist"/tandem_*.deb Depends Recommends) != *729* ]] &&
        [[ $(dpkg-deb --contents "$dist"/tandem_*.deb) != *bin/tandem-g729* ]] &&
        dpkg-deb --extract "$dist"/tandem-g729_*.deb "$work/encoder" &&
        grep -x 'License: GPL-3+' "$work/encoder/usr/share/doc/tandem-g729/copyright" &&
        "$work/encoder/usr/share/doc/tandem-g729/source/build.sh" "$work/rebuilt"
}

keeps_a_published_version() {
    cp "$dist"/tandem_*.deb "$work/changed.deb" && echo >>"$work/changed.deb" &&
        "$here/repository.sh" "$dist/apt" "$dist"/tandem_*.deb &&
        fails_with "cannot change" "$here/repository.sh" "$dist/apt" "$work/changed.deb"
}

step "without a usable key, nothing is built" needs_a_key
step "without an advisory database, nothing is built" needs_the_advisories
step "the release is built, and warns of the skipped check" builds_with_a_warning
step "the checksums are signed and match" checksums_hold
step "apt accepts the repository and downloads the packages" download "$dist/tandem.gpg"
step "apt refuses it under another key" refuses_another_key
step "a published version cannot change" keeps_a_published_version
step "the SBOM lists crates, npm packages, fonts and data, and no build tools" sbom_lists_each_kind
step "the package has the licence text of each component in the SBOM" has_licence_texts
step "only tandem-g729 links bcg729, and it has its licence and its source" keeps_the_gpl_apart
step "the package's maintainer is the key's owner, unless another is given" names_its_maintainer
"$here/../container/try.sh" "$dist"/*.oci.tar "$phones"
