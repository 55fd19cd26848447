"""The scenario for object stores."""

from client import Api
from resources import SANDBOX


def object_store(api: Api) -> None:
    """The sandbox is no S3 service, so the test of the store fails, and no file moves."""
    store = api.example("ObjectStore", "name", url=SANDBOX, files="keep", read_only=False)
    secrets = {"secret_access_key": "example-secret", "backup_passphrase": "correct-horse-battery-staple"}
    api.call("put_object_stores_key", "archive", body=store | secrets)
    assert api.call("get_object_stores_key", "archive")["stored_files"] == 0
    assert [one["name"] for one in api.items("get_object_stores")] == ["archive"]
    assert api.call("post_object_stores_key_test", "archive")["error"].startswith("cannot list the bucket")
    api.call("post_object_stores_key_backup", "archive")
    api.call("delete_object_stores_key", "archive")
