"""A club in Django, with logins, sessions and permissions, that runs on MySQL, MariaDB and PostgreSQL.

Run it in an empty folder, as `COMMAND URL [rich]`. With `rich`, it has fields whose column types differ between the
databases, so only its own migrations can make them.

- `install` migrates in two steps, as a site that has grown. `migrate` does it at once, which numbers the content types
  in another way.
- `use` acts as the members do, until its input ends. `dump` prints all rows as the application sees them.
- `test` runs the club's tests on the database as it is.
"""
import datetime
import os
import select
import subprocess
import sys
import unittest
from pathlib import Path
from urllib.parse import urlparse

import django
from django.conf import settings
from django.core.management import call_command

command, url = sys.argv[1:3]
is_rich = "rich" in sys.argv[3:]
FOUNDED = datetime.datetime(2026, 3, 29, 1, 30, 0, 250, datetime.timezone.utc)

MODELS = '''
import datetime, os, sys, uuid
from django.contrib.auth.models import User
from django.contrib.contenttypes.fields import GenericForeignKey
from django.contrib.contenttypes.models import ContentType
from django.db import models

v = int(os.environ.get("VERSION", 2))

if v >= 2:
    class Badge(models.Model):
        label = models.SlugField(unique=True)

class Member(models.Model):
    user = models.OneToOneField(User, models.CASCADE)
    sponsor = models.ForeignKey("self", models.SET_NULL, null=True, db_index=v < 3)
    is_paying = models.BooleanField(default=False)
    joined = models.DateTimeField(db_index=True)
    motto = models.CharField(max_length=80 if v >= 3 else 20, default="")
    if v >= 2: badges = models.ManyToManyField(Badge)
    if v >= 3: home = models.ForeignKey(Badge, models.PROTECT, null=True, related_name="+")
    if "rich" in sys.argv:
        token = models.UUIDField(default=uuid.uuid4, unique=True)
        settings = models.JSONField(default=dict)
        address = models.GenericIPAddressField(default="10.0.0.1")
        wakes = models.TimeField(default=datetime.time(6, 30))

class Booking(models.Model):
    member = models.ForeignKey(Member, models.CASCADE)
    day = models.DateField()
    fee = models.DecimalField(max_digits=8, decimal_places=2)
    guests = (models.PositiveIntegerField if "rich" in sys.argv else models.IntegerField)(default=0)
    class Meta:
        unique_together = [("member", "day")] if v < 3 else []

class Remark(models.Model):
    content_type = models.ForeignKey(ContentType, models.CASCADE)
    object_id = models.BigIntegerField()
    subject = GenericForeignKey()
    text = models.TextField()
'''


def start():
    at = urlparse(url)
    is_mysql = at.scheme == "mysql"
    if is_mysql:
        import pymysql
        pymysql.install_as_MySQLdb()
    Path("club").mkdir(exist_ok=True)
    Path("club/models.py").write_text(MODELS)
    sys.path.insert(0, os.getcwd())
    settings.configure(
        DATABASES={"default": {
            "ENGINE": "django.db.backends." + ("mysql" if is_mysql else "postgresql"), "NAME": at.path[1:],
            "HOST": at.hostname, "PORT": at.port, "USER": at.username, "PASSWORD": at.password}},
        INSTALLED_APPS=[*(f"django.contrib.{it}" for it in ["auth", "contenttypes", "sessions"]), "club"],
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
        DEFAULT_AUTO_FIELD="django.db.models.BigAutoField", SECRET_KEY="club", TIME_ZONE="Europe/Berlin")
    django.setup()


def migrate_to(version):
    subprocess.run([sys.executable, "-B", __file__, "migrate", *sys.argv[2:]], check=True,
                   env={**os.environ, "VERSION": str(version)})


def join(name, **fields):
    user = User.objects.create_user(name, password=f"secret of {name}")
    return Member.objects.create(user=user, **{"joined": timezone.now(), **fields})


def act(n):
    with transaction.atomic():
        member = join(f"member{n}", is_paying=n % 2 == 0, sponsor=Member.objects.last(), motto="Grüß dich 🎾")
        member.badges.add(Badge.objects.get_or_create(label=f"badge{n % 3}")[0])
        Booking.objects.create(member=member, day=datetime.date(2026, 1, 1), fee="9.90", guests=n)
    Client().force_login(member.user)
    Member.objects.filter(user__username=f"member{n - 1}").update(motto="again")
    if n % 3 == 0:
        member.user.delete()


def use():
    founder = join("founder", is_paying=True, joined=FOUNDED, **({"settings": {"court": [1, "a"]}} if is_rich else {}))
    founder.user.user_permissions.add(Permission.objects.get(codename="add_booking"))
    Remark.objects.create(subject=founder, text="Has the keys")
    n = 0
    while n < 5 or not select.select([sys.stdin], [], [], 0.1)[0]:
        act(n := n + 1)
    # Only the counter knows this number.
    last = join("last")
    Remark.objects.create(subject=founder, text=f"Last number: {last.id}")
    last.user.delete()


class ClubTest(unittest.TestCase):
    def test_a_member_logs_in_and_has_the_same_rights(self):
        client = Client()
        self.assertFalse(client.login(username="founder", password="wrong"))
        self.assertTrue(client.login(username="founder", password="secret of founder"))
        self.assertEqual(User.objects.get(username="founder").get_all_permissions(), {"club.add_booking"})

    def test_a_new_member_gets_a_number_that_nobody_had(self):
        last = int(Remark.objects.get(text__startswith="Last").text.split()[-1])
        self.assertGreater(join("new").id, last)

    def test_get_or_create(self):
        self.assertEqual([Badge.objects.get_or_create(label=it)[1] for it in ["badge1", "gold", "gold"]],
                         [False, True, False])

    def test_the_database_refuses_wrong_rows(self):
        booking = Booking.objects.first()
        for model, row in [
            (User, {"username": "founder"}),
            (Booking, {"member_id": booking.member_id, "day": booking.day, "fee": 1}),
            (Booking, {"member_id": -1, "day": booking.day, "fee": 1}),
            (Booking, {"member_id": booking.member_id, "day": "2030-01-01", "fee": None}),
        ]:
            self.assertRaises(IntegrityError, model.objects.create, **row)

    def test_filters_by_a_boolean_and_by_a_time(self):
        founder = Member.objects.get(is_paying=True, joined__lte=FOUNDED)
        self.assertEqual((founder.joined, founder.is_paying), (FOUNDED, True))
        self.assertEqual(Member.objects.get(joined__date="2026-03-29", joined__hour=3), founder)
        self.assertTrue(Member.objects.filter(is_paying=False, user__username="member1").exists())

    def test_a_remark_finds_its_subject(self):
        self.assertEqual(Remark.objects.first().subject.user.username, "founder")

    def test_a_delete_takes_all_that_belongs_to_it(self):
        member = Member.objects.get(user__username="member4")
        self.assertEqual(member.user.delete()[0], 4)
        self.assertIsNone(Member.objects.get(user__username="member5").sponsor)

    @unittest.skipUnless(is_rich, "needs the application's own tables")
    def test_rich_fields(self):
        founder = Member.objects.get(settings__court__1="a", address="10.0.0.1", wakes__hour=6)
        self.assertEqual(Member.objects.get(token=founder.token), founder)

    def test_then_the_next_migration_runs(self):
        call_command("migrate", check_unapplied=True, verbosity=0)
        migrate_to(3)
        booking = Booking.objects.first()
        Booking.objects.create(member=booking.member, day=booking.day, fee=1)
        Member.objects.update(motto="m" * 80)


if command == "install":
    migrate_to(1)
    migrate_to(2)
    sys.exit()

start()
from club.models import *
from django.contrib.auth.models import Permission, User
from django.db import IntegrityError, transaction
from django.test import Client
from django.utils import timezone

if command == "migrate":
    call_command("makemigrations", "club", verbosity=0)
    call_command("migrate", verbosity=0)
elif command == "use":
    use()
elif command == "dump":
    from django.apps import apps
    for model in apps.get_models(include_auto_created=True):
        for row in sorted(model.objects.values_list()):
            print(model.__name__, row)
else:
    unittest.main(argv=sys.argv[:1])
