"""Calls every operation of the API through the generated client, on a demo cluster with sample data.

Usage: every_operation.py URL TOKEN DOCUMENT
"""

import sys
import traceback
from pathlib import Path

import calls
import certificates
import changes
import chat
import commerce
import crm
import line_tests
import logins
import migration
import moves
import nodes
import object_stores
import personal_data
import queues
import resources
import sms
import speech
import stir
import streams
import trash
import webhooks
from client import Api

# The scenarios that read the sample data come before those that change it.
SCENARIOS = [
    resources.lists,
    resources.reports,
    resources.csv_files,
    nodes.survival,
    resources.configuration,
    resources.examples,
    resources.rate_import,
    resources.carrier_bill,
    resources.billing,
    resources.desk_phones,
    commerce.orders,
    commerce.ports,
    commerce.payments,
    commerce.bank_statements,
    commerce.cards,
    commerce.direct_debits,
    commerce.contracts,
    commerce.webhook,
    commerce.invoices,
    commerce.plans_and_shipments,
    commerce.customer,
    line_tests.link,
    logins.tokens,
    logins.tenant_user,
    logins.provider_user,
    webhooks.webhooks,
    webhooks.identity_providers,
    calls.call_handling,
    queues.agents,
    queues.audience,
    chat.conversation,
    sms.messages,
    crm.connection,
    crm.phone_book,
    calls.live_call,
    calls.call_control,
    calls.conference,
    streams.fork,
    calls.scheduled_call,
    calls.prompts,
    speech.speech,
    speech.prompt_sets,
    object_stores.object_store,
    stir.profile,
    certificates.without_acme,
    calls.voicemail,
    calls.recordings,
    personal_data.erasure,
    trash.restore_and_purge,
    changes.undo_and_view,
    migration.cut_over,
    moves.cancelled_move,
    line_tests.trunk,
    nodes.event_streams,
    nodes.websocket,
    nodes.absent_targets,
    nodes.alerts,
    nodes.version,
    nodes.maintenance,
]


def main(url: str, token: str, document: str) -> int:
    api = Api(url, token, Path(document))
    for scenario in SCENARIOS:
        try:
            scenario(api)
        except Exception:  # noqa: BLE001 - the other scenarios still run
            api.failures.append(f"{scenario.__name__}: {traceback.format_exc()}")
    if missing := sorted(api.operations.keys() - api.called):
        api.failures.append(f"no scenario called {', '.join(missing)}")
    for failure in api.failures:
        print(f"FAILED {failure}")
    print(f"generated client: {len(api.called)} of {len(api.operations)} operations, {len(api.failures)} failures")
    return 1 if api.failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
