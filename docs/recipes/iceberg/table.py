"""Appends records to the table, and drops repeats.

The sink commits the records a and b, and dies before it answers. The router then sends a, b and c.
Each row has its idempotency key in `_key`, so the new process finds a and b in the table, and
commits only c. If another writer has committed since the keys were read, the catalog refuses the
commit, and the sink reads the keys again. `_row` numbers the rows, so the latest keys can still be
found after another engine has joined the files.
"""
import logging
from functools import cache, partialmethod
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc
import requests
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException, NoSuchNamespaceError, NoSuchTableError
from pyiceberg.schema import Schema
from pyiceberg.types import DecimalType, DoubleType, FloatType
from pyiceberg.utils.config import Config

from rows import Misfit, row_reader

TABLE = "shop.orders"
# The columns of a new table. If the table exists, its own columns apply.
COLUMNS = [
    pa.field("id", pa.int64(), nullable=False),
    pa.field("at", pa.timestamp("us", "UTC")),
    pa.field("shop", pa.string()),
    pa.field("total", pa.decimal128(18, 2)),
]
REMEMBERED_ROWS = 1_000_000  # A repeat of an older row is stored again.
KEPT_SNAPSHOTS = 100  # Only in a table that the sink has created, and that has no rule of its own. None keeps all.

KEY_COLUMNS = pa.schema({"_key": pa.large_binary(), "_row": pa.int64()})
NEXT_ROW = "conveyor.next-row"
MAY_EXPIRE = "conveyor.expires-snapshots"
PROPERTIES = {
    "commit.manifest-merge.enabled": "true",
    "write.metadata.delete-after-commit.enabled": "true",
    MAY_EXPIRE: "true",
}
CONFLICT_RETRIES = 4

log = logging.getLogger("table")

# pyiceberg sets no timeout, so it would wait forever on a dead connection to a REST catalog.
requests.Session.request = partialmethod(requests.Session.request, timeout=120)


@cache
def open_catalog():
    """The catalog "lake" of pyiceberg's settings, or else a local one beside this file."""
    if Config().get_catalog_config("lake"):
        return load_catalog("lake")
    folder = Path(__file__).resolve().parent / "lake"
    settings = folder.with_name(".pyiceberg.yaml")
    if settings.exists():
        raise ValueError(f'pyiceberg finds no catalog "lake". Name it in {settings}, and set PYICEBERG_HOME to that folder')
    folder.mkdir(exist_ok=True)
    return load_catalog("lake", uri=f"sqlite:///{folder}/catalog.db", warehouse=str(folder))


def open_table():
    catalog = open_catalog()
    try:
        return catalog.load_table(TABLE)
    except (NoSuchNamespaceError, NoSuchTableError):
        catalog.create_namespace_if_not_exists(TABLE.rpartition(".")[0])
        return catalog.create_table_if_not_exists(TABLE, pa.schema([*COLUMNS, *KEY_COLUMNS]), properties=PROPERTIES)


class Conflict(Exception):
    """The table has changed since it was loaded."""


class CommitOnce:
    """Wraps a catalog, and hides conflicts from pyiceberg.

    pyiceberg would commit again, though the other writer may have stored the same records. Without
    retries, it would delete the commit's manifests. That breaks the table if a proxy has repeated
    the request, so that the commit conflicts with itself.
    """

    def __init__(self, catalog):
        self.catalog = catalog

    def __getattr__(self, name):
        return getattr(self.catalog, name)

    def commit_table(self, *args):
        try:
            return self.catalog.commit_table(*args)
        except CommitFailedException as error:
            raise Conflict(error) from error


class Appender:
    def __init__(self):
        # The id of a snapshot and its latest keys. They are one value, because calls can overlap.
        self.remembered = (None, KEY_COLUMNS.empty_table())

    def append(self, records):
        """Commits pairs of a key and a payload. Returns the error of each misfit, by its index."""
        for _ in range(CONFLICT_RETRIES):
            try:
                return self.try_append(records)
            except Conflict as error:
                log.info("Commit refused, trying again: %s", error)
        return self.try_append(records)

    def try_append(self, records):
        table = open_table()
        table.catalog = CommitOnce(table.catalog)
        check_partitions(table)
        keep_text_out_of_paths(table)
        read_row = row_reader(record_schema(table))
        next_row = int(table.properties.get(NEXT_ROW, 0))
        keys = self.latest_keys(table, next_row)
        rows, misfits = new_rows(records, keys["_key"], read_row, next_row)
        if rows:
            added = pa.Table.from_pylist(rows, table.schema().as_arrow())
            with table.transaction() as transaction:
                transaction.append(added)
                transaction.set_properties({NEXT_ROW: str(next_row + len(rows))})
                snapshot_id = transaction.table_metadata.current_snapshot_id
            keys = pa.concat_tables([keys, keys_of(added)])
            self.remembered = (snapshot_id, keys.slice(max(0, len(keys) - REMEMBERED_ROWS)).combine_chunks())
            expire_snapshots(table)
        repeats = len(records) - len(rows) - len(misfits)
        log.info("%d appended, %d repeated, %d refused at %s", len(rows), repeats, len(misfits), table.location())
        return misfits

    def latest_keys(self, table, next_row):
        snapshot_id, keys = self.remembered
        if snapshot_id != table.metadata.current_snapshot_id:
            scan = table.scan(f"_row >= {next_row - REMEMBERED_ROWS}", tuple(KEY_COLUMNS.names))
            keys = keys_of(scan.to_arrow()).sort_by("_row")
            self.remembered = (table.metadata.current_snapshot_id, keys)
        return keys


def record_schema(table):
    """The columns that records fill."""
    fields = table.schema().fields
    types = {field.name: str(field.field_type) for field in fields}
    if (types.get("_key"), types.get("_row")) != ("binary", "long"):
        raise TypeError(f"{TABLE} needs the columns _key (binary) and _row (long). Add them to the table")
    return Schema(*(field for field in fields if field.name not in KEY_COLUMNS.names))


def check_partitions(table):
    """Refuses the partitions in which pyiceberg 0.12 mishandles some values.

    It stores 0.0 and -0.0 twice. The lowest truncated decimal fails each commit, and so does a null
    struct around a required field.
    """
    schema = table.schema()
    for field in table.spec().fields:
        source = schema.find_field(field.source_id)
        kind = field.transform.result_type(source.field_type)
        if isinstance(kind, (FloatType, DoubleType, DecimalType)):
            raise TypeError(f'The sink cannot partition by "{field.name}" of type {kind}')
        if source.required and source not in schema.fields:
            raise TypeError(f'The sink cannot partition by "{field.name}", a required field of a struct')


def keep_text_out_of_paths(table):
    """A partition's value names a folder, so one long text would fail each commit. This change is not stored."""
    if any(str(field.field_type) == "string" for field in table.spec().partition_type(table.schema()).fields):
        table.properties.setdefault("write.object-storage.enabled", "true")
        table.properties.setdefault("write.object-storage.partitioned-paths", "false")


def keys_of(rows):
    return rows.select(KEY_COLUMNS.names).cast(KEY_COLUMNS)


def new_rows(records, stored_keys, read_row, next_row):
    """Returns the rows to append, and the misfits. Of the records with one key, the first that fits is stored."""
    sent_keys = pa.array([key for key, _ in records], pa.large_binary())
    seen = set(stored_keys.filter(pc.is_in(stored_keys, sent_keys)).to_pylist())
    rows = []
    misfits = {}
    for index, (key, payload) in enumerate(records):
        if key and key in seen:
            continue
        try:
            rows.append({**read_row(payload), "_key": key, "_row": next_row + len(rows)})
            seen.add(key)
        except Misfit as misfit:
            misfits[index] = str(misfit)
    return rows, misfits


def has_own_retention(table):
    """True if the table or one of its branches says how long snapshots stay. Iceberg's own default is five days."""
    return (
        table.properties.get(MAY_EXPIRE) != "true"
        or table.properties.get("gc.enabled", "true").lower() != "true"
        or any(name.startswith("history.expire.") for name in table.properties)
        or any(ref.max_snapshot_age_ms or ref.min_snapshots_to_keep for ref in table.refs().values())
    )


def expire_snapshots(table):
    """Each commit writes the list of all snapshots again, so that list must stay short."""
    named = {ref.snapshot_id for ref in table.refs().values()}
    snapshots = sorted(table.snapshots(), key=lambda each: (each.sequence_number, each.timestamp_ms))
    unnamed = [each.snapshot_id for each in snapshots if each.snapshot_id not in named]
    if KEPT_SNAPSHOTS is None or len(unnamed) < 2 * KEPT_SNAPSHOTS or has_own_retention(table):
        return
    try:
        table.maintenance.expire_snapshots().by_ids(unnamed[:-KEPT_SNAPSHOTS]).commit()
        log.info("Snapshots expired: %d", len(unnamed) - KEPT_SNAPSHOTS)
    except Exception as error:
        log.warning("Snapshots not expired, trying again after the next commit: %r", error)
