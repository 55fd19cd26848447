"""Serves localstripe at the address and port of the arguments.

Its own command listens on all interfaces, and writes its state to a fixed temporary file.
"""

import sys

from aiohttp import web
from localstripe import resources, server

resources.Store.dump_to_disk = lambda _store: None
web.run_app(server.app, host=sys.argv[1], port=int(sys.argv[2]), print=None, shutdown_timeout=0)
