"""A shop in SQLAlchemy whose tables change through 20 revisions of Alembic.

Run it in an empty folder. `migrate URL FIRST LAST` runs these revisions, and uses the shop in between.
`test URL` runs the shop's tests on the database as it is.
"""
import sys
import unittest
from pathlib import Path

import sqlalchemy as sa
from alembic import command
from alembic.config import Config
from alembic.migration import MigrationContext

REVISIONS = [
    """op.create_table("users", Column("id", Integer, primary_key=True), Column("email", String(50), nullable=False))
    op.create_table("orders", Column("id", Integer, primary_key=True), Column("user_id", Integer), Column("total", Integer))""",
    'op.add_column("users", Column("fax", Text))',
    'op.create_unique_constraint("uq_users_email", "users", ["email"])',
    'op.create_foreign_key("fk_orders_user", "orders", "users", ["user_id"], ["id"], ondelete="CASCADE")',
    'op.add_column("orders", Column("state", String(10), nullable=False, server_default="new"))',
    'op.alter_column("orders", "total", type_=Numeric(10, 2), nullable=False)',
    """op.add_column("users", Column("role", String(10), server_default="guest"))
    op.create_check_constraint("ck_users_role", "users", "role in ('guest', 'admin')")""",
    """op.create_table("tags", Column("id", Integer, Identity(always=True), primary_key=True), Column("label", Text))
    op.create_table("order_tags", Column("order_id", Integer, ForeignKey("orders.id", ondelete="CASCADE")), Column("tag_id", Integer, ForeignKey("tags.id")))""",
    """Enum("new", "paid", "lost", name="state").create(op.get_bind())
    op.alter_column("orders", "state", server_default=None)
    op.alter_column("orders", "state", type_=Enum(name="state"), postgresql_using="state::state", server_default="new")""",
    """with op.get_context().autocommit_block():
        op.execute("alter type state add value 'sent'")
        op.create_index("ix_orders_total", "orders", ["total"], postgresql_concurrently=True)""",
    'op.alter_column("users", "role", new_column_name="kind")',
    'op.drop_column("users", "fax")',
    'op.alter_column("orders", "id", type_=BigInteger)',
    """op.execute(schema.CreateSequence(Sequence("invoice_numbers", start=1000)))
    op.add_column("orders", Column("invoice", Text, server_default=text("'INV-' || nextval('invoice_numbers')")))""",
    'op.rename_table("tags", "labels")',
    """op.execute("alter type state rename to old_state")
    Enum("new", "paid", "sent", name="state").create(op.get_bind())
    op.alter_column("orders", "state", server_default=None)
    op.alter_column("orders", "state", type_=Enum(name="state"), postgresql_using="state::text::state", server_default="new")
    op.execute("drop type old_state")""",
    'op.add_column("orders", Column("gross", Numeric, Computed("total * 2", persisted=True)))',
    """op.drop_index("ix_orders_total")
    op.create_index("ix_open", "orders", ["user_id"], postgresql_where=text("state = 'new'"))""",
    'op.execute("create materialized view spending as select user_id, sum(total) from orders group by 1")',
    """op.add_column("users", Column("joined", DateTime(timezone=True), nullable=False, server_default=func.now()))
    op.create_table_comment("users", "Customers")""",
]
ENVIRONMENT = """
from alembic import context
with context.config.attributes["engine"].connect() as connection:
    context.configure(connection=connection)
    with context.begin_transaction():
        context.run_migrations()
"""

engine = sa.create_engine(sys.argv[2].replace("postgres:", "postgresql+psycopg:", 1))


def run(statement):
    with engine.begin() as connection:
        result = connection.execute(sa.text(statement))
        return tuple(result.first()) if result.returns_rows else None


def order(email):
    return run(f"""with added as (insert into users (email) values ('{email}') returning id)
        insert into orders (user_id, total) select id, 3 from added returning *""")


def migrate(first, last):
    Path("versions").mkdir(exist_ok=True)
    Path("env.py").write_text(ENVIRONMENT)
    config = Config(attributes={"engine": engine})
    config.set_main_option("script_location", ".")
    for n in range(first, last + 1):
        Path(f"versions/v{n}.py").write_text(
            "from alembic import op\nfrom sqlalchemy import *\nfrom sqlalchemy import schema\n"
            f"revision, down_revision = 'v{n}', {repr(f'v{n - 1}' if n > 1 else None)}\n"
            f"def upgrade():\n    {REVISIONS[n - 1]}\n")
        command.upgrade(config, "head")
        ids = [order(f"{n}.{each}@example.com")[0] for each in range(5)]
        run(f"update orders set total = total + 1 where id = {ids[0]}")
        run(f"delete from orders where id = {ids[-1]}")
        if n >= 8:
            run(f"""with tag as (insert into {'labels' if n >= 15 else 'tags'} default values returning id)
                insert into order_tags select {ids[0]}, id from tag""")


class ShopTest(unittest.TestCase):
    def test_no_revision_is_left(self):
        with engine.connect() as connection:
            self.assertEqual(MigrationContext.configure(connection).get_current_revision(), "v20")

    def test_a_new_order_gets_new_numbers_and_its_defaults(self):
        self.assertEqual(order("new@example.com"), (101, 101, 3, "new", "INV-1087", 6))
        self.assertEqual(run("insert into labels default values returning id"), (14,))

    def test_reports_have_their_rows(self):
        self.assertEqual(run("select count(*) from order_tags"), (13,))
        self.assertEqual(run("select count(*) from spending"), (80,))

    def test_the_database_refuses_wrong_rows(self):
        for statement in [
            "insert into users (email) values ('1.0@example.com')",
            "insert into users (email, kind) values ('odd', 'odd')",
            "insert into orders (user_id, total) values (-1, 1)",
            "insert into orders (total, state) values (1, 'lost')",
            "insert into order_tags values (1, -1)",
        ]:
            self.assertRaises(sa.exc.DBAPIError, run, statement)


if sys.argv[1] == "migrate":
    migrate(int(sys.argv[3]), int(sys.argv[4]))
else:
    unittest.main(argv=sys.argv[:1])
