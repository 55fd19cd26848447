#!/usr/bin/env python3
"""Makes es.zip, fr.zip and de.zip from the texts in es.txt, fr.txt and de.txt. Run it when a text has changed.

It needs the Python packages numpy and py-nanotts 0.1.1, which contains the SVOX Pico voices (Apache-2.0):

    make_translations.py [LANGUAGE ...]

Each line becomes NAME.wav in the archive: mu-law, 8 kHz, one channel.
"""

import sys
import zipfile

import numpy as np  # type: ignore[import-not-found]
from make import HERE, PAUSE_S, WORD_PAUSE_S, trimmed, wav
from py_nanotts import NanoTTS  # type: ignore[import-not-found]

VOICES = {"es": "es-ES", "fr": "fr-FR", "de": "de-DE"}


def narrowband(sound: np.ndarray) -> np.ndarray:
    """Converts 16 to 8 kHz, with a low-pass filter at 3.7 kHz."""
    at, cutoff = np.arange(-80, 81), 3_700 / 16_000
    return np.convolve(sound, 2 * cutoff * np.sinc(2 * cutoff * at) * np.kaiser(len(at), 8.0), mode="same")[::2]


def prompt(voice: str, name: str, text: str) -> bytes:
    """Speaks one prompt as a WAV file."""
    pcm = NanoTTS().speak(text, voice=voice, speed=0.95, volume=0.7)
    sound = np.frombuffer(pcm, dtype="<i2") / 32_768
    sound = trimmed(sound, WORD_PAUSE_S if name.startswith("say-") else PAUSE_S)  # type: ignore[no-untyped-call]
    return bytes(wav(narrowband(sound), 8_000))  # type: ignore[no-untyped-call]


def main() -> None:
    for language in sys.argv[1:] or VOICES:
        with zipfile.ZipFile(HERE / f"{language}.zip", "w") as archive:
            for line in (HERE / f"{language}.txt").read_text(encoding="utf-8").splitlines():
                name, _, text = line.partition(": ")
                # A ZipInfo has a fixed date, so the same texts give the same archive.
                archive.writestr(
                    zipfile.ZipInfo(f"{name}.wav"), prompt(VOICES[language], name, text), zipfile.ZIP_DEFLATED
                )


if __name__ == "__main__":
    main()
