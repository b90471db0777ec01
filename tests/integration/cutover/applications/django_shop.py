"""A shop in Django whose models change through 20 versions.

Run it in an empty folder. `migrate URL FIRST LAST` lets Django write and run the migration
of each version, and uses the shop in between. `test URL` runs the shop's tests on the database as it is.
"""
import os
import subprocess
import sys
import unittest
from pathlib import Path
from urllib.parse import urlparse

LAST = 20
command, url = sys.argv[1:3]
version = int(os.environ.get("VERSION", LAST))

MODELS = '''
import os, uuid
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import models
from django.db.models import F, Q
from django.db.models.functions import Lower

v = int(os.environ.get("VERSION", 20))

def since(first, *items, until=99):
    return list(items) if first <= v < until else []

class Customer(models.Model):
    email = models.CharField(max_length=200 if v >= 4 else 50, unique=v >= 3)
    if v >= 6: full_name = models.TextField(default="")
    else: name = models.TextField(default="")
    if 2 <= v < 13: fax = models.TextField(null=True)
    if v >= 12: token = models.UUIDField(default=uuid.uuid4)
    if v >= 14: settings = models.JSONField(default=dict)
    class Meta:
        indexes = since(14, GinIndex(fields=["settings"], name="by_settings"))
        constraints = since(15, models.UniqueConstraint(Lower("email"), name="one_email"))

class Order(models.Model):
    id = (models.BigAutoField if v >= 10 else models.AutoField)(primary_key=True)
    customer = models.ForeignKey(Customer, models.CASCADE)
    total = models.DecimalField(max_digits=10, decimal_places=2) if v >= 7 else models.IntegerField()
    if v >= 5: state = models.CharField(max_length=10, db_default="new")
    if v >= 9: tags = models.ManyToManyField("Tag")
    if v >= 16: gross = models.GeneratedField(
        expression=F("total") * 2, output_field=models.DecimalField(max_digits=12, decimal_places=2), db_persist=True)
    if v >= 18: notes = ArrayField(models.TextField(), default=list)
    class Meta:
        db_table = "purchases" if v >= 17 else "shop_order"
        db_table_comment = "Orders" if v >= 20 else None
        constraints = since(8, models.CheckConstraint(condition=Q(state__in=["new", "paid"]), name="known_state"))
        indexes = since(11, models.Index(
            fields=["total"], condition=Q(state="new"), name="open_orders" if v >= 19 else "by_total"))

if v >= 9:
    class Tag(models.Model):
        label = models.SlugField(unique=True)

if 2 <= v < 19:
    class Coupon(models.Model):
        code = models.TextField()
'''


def start():
    import django
    from django.conf import settings

    at = urlparse(url)
    sys.path.insert(0, os.getcwd())
    sys.dont_write_bytecode = True
    settings.configure(
        DATABASES={"default": {
            "ENGINE": "django.db.backends.postgresql", "NAME": at.path[1:], "HOST": at.hostname,
            "PORT": at.port, "USER": at.username, "PASSWORD": at.password}},
        INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.postgres", "shop"],
        DEFAULT_AUTO_FIELD="django.db.models.BigAutoField")
    django.setup()
    from shop import models
    return models


def step():
    from django.core.management import call_command

    shop = start()
    call_command("makemigrations", "shop", verbosity=0)
    call_command("migrate", verbosity=0)
    for n in range(5):
        customer = shop.Customer.objects.create(email=f"{version}.{n}@example.com")
        order = shop.Order.objects.create(customer=customer, total=version)
        if version >= 9:
            order.tags.add(shop.Tag.objects.get_or_create(label=f"tag{n}")[0])
    shop.Order.objects.filter(total=version - 1).update(total=100)
    customer.delete()


class ShopTest(unittest.TestCase):
    def test_no_migration_is_left(self):
        from django.core.management import call_command
        from django.db.migrations.recorder import MigrationRecorder

        call_command("migrate", check_unapplied=True, verbosity=0)
        self.assertEqual(MigrationRecorder.Migration.objects.filter(app="shop").count(), LAST)

    def test_a_new_order_gets_new_numbers_and_its_defaults(self):
        customer = shop.Customer.objects.create(email="new@example.com")
        order = shop.Order.objects.create(customer=customer, total=3)
        order.tags.add(shop.Tag.objects.create(label="new"))
        order.refresh_from_db()
        self.assertEqual((customer.id, order.id, order.state, order.gross), (101, 101, "new", 6))
        self.assertEqual(shop.Order.objects.filter(tags__label="tag0").count(), 12)

    def test_the_database_refuses_wrong_rows(self):
        from django.db import IntegrityError

        for model, row in [
            (shop.Customer, {"email": "1.0@EXAMPLE.com"}),
            (shop.Order, {"customer_id": -1, "total": 1}),
            (shop.Order, {"customer_id": 1, "total": 1, "state": "odd"}),
            (shop.Order, {"customer_id": 1, "total": None}),
        ]:
            self.assertRaises(IntegrityError, model.objects.create, **row)


if command == "migrate":
    Path("shop").mkdir(exist_ok=True)
    Path("shop/models.py").write_text(MODELS)
    for each in range(int(sys.argv[3]), int(sys.argv[4]) + 1):
        # Django asks whether a field was renamed.
        subprocess.run([sys.executable, __file__, "step", url], input=b"y\n", check=True,
                       env={**os.environ, "VERSION": str(each)})
elif command == "step":
    step()
else:
    shop = start()
    unittest.main(argv=sys.argv[:1])
