"""Creates the table of the outbox in each PostgreSQL database that the routers allow."""

from typing import Any

from django.db import migrations

from millrace._outbox.table import TABLE, outbox_schema, quoted


class _OnPostgres(migrations.RunSQL):
    def database_forwards(self, app_label: str, schema_editor: Any, *states: Any) -> None:
        if schema_editor.connection.vendor == "postgresql":
            super().database_forwards(app_label, schema_editor, *states)

    def database_backwards(self, app_label: str, schema_editor: Any, *states: Any) -> None:
        if schema_editor.connection.vendor == "postgresql":
            super().database_backwards(app_label, schema_editor, *states)


class Migration(migrations.Migration):
    """It does not depend on the setting `OUTBOX`, so that can be turned on at any time."""

    operations = (_OnPostgres(outbox_schema(), f"DROP TABLE IF EXISTS {quoted(TABLE)}"),)
