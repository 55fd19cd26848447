"""Real models for server.py: Whisper tiny through faster-whisper, and a Piper voice. Both download by name."""

# These packages are installed only for the test that runs this file.
# mypy: disable-error-code="import-not-found"

import io
import json
import os
import shutil
import wave
from pathlib import Path
from typing import Any

# The ONNX runtime reports to its vendor unless this is set before the import.
os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import numpy as np
from ctranslate2.specs import WhisperSpec
from faster_whisper import WhisperModel
from huggingface_hub import hf_hub_download
from piper import PiperVoice
from safetensors.numpy import load_file
from tokenizers import Tokenizer

VOICE = "en/en_US/ljspeech/medium/en_US-ljspeech-medium.onnx"


class Models:
    def __init__(self, folder: Path) -> None:
        if not (folder / "tokenizer.json").exists():
            convert_whisper(folder)
        self.whisper = WhisperModel(str(folder), compute_type="int8", cpu_threads=1)
        self.piper = PiperVoice.load(*(hf_hub_download("rhasspy/piper-voices", VOICE + end) for end in ("", ".json")))

    def speak(self, text: str, wav: wave.Wave_write) -> None:
        self.piper.synthesize_wav(text, wav)

    def transcribe(self, audio: bytes, language: str | None) -> str:
        segments, _ = self.whisper.transcribe(io.BytesIO(audio), language=language, beam_size=1, temperature=0)
        return "".join(segment.text for segment in segments)


def whisper_file(name: str) -> Path:
    return Path(hf_hub_download("openai/whisper-tiny", name))


class Weights:
    """Copies the tensors of a Transformers checkpoint into the parts of a CTranslate2 specification."""

    def __init__(self) -> None:
        self.tensors = load_file(whisper_file("model.safetensors"))

    def get(self, module: str, kind: str = "weight") -> Any:
        # The key projections have no bias.
        no_bias = np.zeros(len(self.tensors[f"model.{module}.weight"]), np.float32)
        return self.tensors.get(f"model.{module}.{kind}", no_bias)

    def dense(self, target: Any, *modules: str) -> None:
        for kind in ("weight", "bias"):
            setattr(target, kind, np.concatenate([self.get(module, kind) for module in modules]))

    def norm(self, target: Any, module: str) -> None:
        target.gamma, target.beta = self.get(module), self.get(module, "bias")

    def attention(self, target: Any, module: str, fused: tuple[str, ...]) -> None:
        """`fused` lists the projections that CTranslate2 joins into each of its linear layers."""
        self.norm(target.layer_norm, f"{module}_layer_norm")
        for linear, group in zip(target.linear, fused, strict=True):
            self.dense(linear, *(f"{module}.{name}_proj" for name in group.split()))

    def stack(self, target: Any, name: str) -> None:
        target.position_encodings.encodings = self.get(f"{name}.embed_positions")
        self.norm(target.layer_norm, f"{name}.layer_norm")
        for number, layer in enumerate(target.layer):
            module = f"{name}.layers.{number}"
            self.attention(layer.self_attention, f"{module}.self_attn", ("q k v", "out"))
            if name == "decoder":
                self.attention(layer.attention, f"{module}.encoder_attn", ("q", "k v", "out"))
            self.norm(layer.ffn.layer_norm, f"{module}.final_layer_norm")
            self.dense(layer.ffn.linear_0, f"{module}.fc1")
            self.dense(layer.ffn.linear_1, f"{module}.fc2")


def convert_whisper(folder: Path) -> None:
    """Writes Whisper in the format of faster-whisper. The stock converter would need PyTorch."""
    config, generation = (
        json.loads(whisper_file(f"{name}.json").read_text()) for name in ("config", "generation_config")
    )
    sizes = (config[f"{stack}_{size}"] for stack in ("encoder", "decoder") for size in ("layers", "attention_heads"))
    spec, weights = WhisperSpec(*sizes), Weights()
    for name in ("encoder", "decoder"):
        weights.stack(getattr(spec, name), name)
    for name in ("conv1", "conv2"):
        weights.dense(getattr(spec.encoder, name), f"encoder.{name}")
    for target in (spec.decoder.embeddings, spec.decoder.projection):
        target.weight = weights.get("decoder.embed_tokens")
    tokenizer = Tokenizer.from_file(str(whisper_file("tokenizer.json")))
    words = [tokenizer.id_to_token(number) for number in range(tokenizer.get_vocab_size())]
    timestamps = [f"<|{step / 50:.2f}|>" for step in range(config["vocab_size"] - len(words))]
    spec.register_vocabulary(words + timestamps)
    spec.config.lang_ids = sorted(generation["lang_to_id"].values())
    spec.config.suppress_ids = config["suppress_tokens"]
    spec.config.suppress_ids_begin = config["begin_suppress_tokens"]
    spec.validate()
    spec.optimize(quantization="int8")
    folder.mkdir(parents=True, exist_ok=True)
    spec.save(str(folder))
    # Last, because it marks the conversion as complete.
    shutil.copy(whisper_file("tokenizer.json"), folder)
