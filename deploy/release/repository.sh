#!/usr/bin/env bash
# Adds packages to an apt repository, which it creates if necessary, and signs it: repository.sh FOLDER PACKAGE...
# Earlier versions in FOLDER stay installable. The key is TANDEM_SIGNING_KEY; FOLDER/tandem.gpg is its public part.
set -eu -o pipefail
umask 022
[ $# -ge 2 ] || { echo "usage: repository.sh FOLDER PACKAGE..." >&2; exit 2; }
key=$("$(dirname "$0")/key.sh")
folder=$1
shift
pool=pool/main/t/tandem
suite=dists/stable

mkdir -p "$folder/$pool"
for package in "$@"; do
    # shellcheck disable=SC2016 # dpkg-deb expands these
    name=$(dpkg-deb --show --showformat '${Package}_${Version}_${Architecture}.deb' "$package")
    # apt never fetches a version twice, so machines would differ without anybody knowing.
    if [ -e "$folder/$pool/$name" ] && ! cmp -s "$package" "$folder/$pool/$name"; then
        echo "release: $folder has a different $name; a published version cannot change" >&2
        exit 1
    fi
    [ -e "$folder/$pool/$name" ] || install -m 644 "$package" "$folder/$pool/$name"
done

cd "$folder"
mapfile -t architectures < <(find "$pool" -name '*.deb' | sed 's/.*_//; s/\.deb$//' | sort -u)
rm -rf "$suite"
for architecture in "${architectures[@]}"; do
    index=$suite/main/binary-$architecture/Packages
    mkdir -p "$(dirname "$index")"
    apt-ftparchive --arch "$architecture" packages pool >"$index"
    gzip -9nk "$index"
done

options=()
for field in Origin=Tandem Label=Tandem Suite=stable Codename=stable Components=main "Architectures=${architectures[*]}"; do
    options+=(-o "APT::FTPArchive::Release::$field")
done
release=$(apt-ftparchive "${options[@]}" release "$suite")
echo "$release" >"$suite/Release"
gpg --local-user "$key" --digest-algo SHA512 --clearsign --output "$suite/InRelease" "$suite/Release"
gpg --export-options export-minimal --export "$key" >tandem.gpg
