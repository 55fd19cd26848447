"""A Pipecat bot that was written for Twilio. It echoes the caller; key 0 transfers, and key # ends the call.

Usage: bot.py HOST TANDEM_URL SECRET EXTENSION
"""

# Pipecat is installed only for the test that runs this file.
# mypy: disable-error-code="import-not-found, misc, untyped-decorator"

import os
import sys

# Pipecat's ONNX runtime reports to its vendor unless this is set before the import.
os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import uvicorn
from fastapi import FastAPI, WebSocket
from pipecat.frames import frames
from pipecat.pipeline.pipeline import Pipeline
from pipecat.pipeline.worker import PipelineParams, PipelineWorker
from pipecat.processors.frame_processor import FrameDirection, FrameProcessor
from pipecat.runner.utils import parse_telephony_websocket
from pipecat.serializers.twilio import TwilioFrameSerializer
from pipecat.transports.websocket.fastapi import FastAPIWebsocketParams, FastAPIWebsocketTransport
from pipecat.workers.runner import WorkerRunner

HOST, TANDEM_URL, SECRET, EXTENSION = sys.argv[1:]
app = FastAPI()


class Parrot(FrameProcessor):
    async def process_frame(self, frame: frames.Frame, direction: FrameDirection) -> None:
        await super().process_frame(frame, direction)
        match frame:
            case frames.InputAudioRawFrame():
                await self.push_frame(frames.OutputAudioRawFrame(frame.audio, frame.sample_rate, frame.num_channels))
            case frames.InputDTMFFrame() if frame.button.value == "0":
                transfer = {"event": "transfer", "transfer": {"to": EXTENSION}}
                await self.push_frame(frames.OutputTransportMessageFrame(transfer))
            case frames.InputDTMFFrame():
                await self.push_frame(frames.EndWorkerFrame(), FrameDirection.UPSTREAM)
            case _:
                await self.push_frame(frame, direction)


@app.websocket("/ws")
async def answer(websocket: WebSocket) -> None:
    await websocket.accept()
    _, call = await parse_telephony_websocket(websocket)
    serializer = TwilioFrameSerializer(
        call["stream_id"], call_sid=call["call_id"], account_sid="acme", auth_token=SECRET, base_url=TANDEM_URL
    )
    settings = FastAPIWebsocketParams(audio_in_enabled=True, audio_out_enabled=True, serializer=serializer)
    transport = FastAPIWebsocketTransport(websocket, settings)
    rates = PipelineParams(audio_in_sample_rate=8000, audio_out_sample_rate=8000)
    worker = PipelineWorker(Pipeline([transport.input(), Parrot(), transport.output()]), params=rates)

    @transport.event_handler("on_client_disconnected")
    async def on_disconnected(*_: object) -> None:
        await worker.cancel()

    runner = WorkerRunner(handle_sigint=False)
    await runner.add_workers(worker)
    await runner.run()


uvicorn.run(app, host=HOST, port=8765)
