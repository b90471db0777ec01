-- A schema with every kind of object that an application can have, and rows for it.
create schema billing;
create schema "Odd; Name";
create schema empty;
comment on schema billing is 'Money; and ''quotes''';
create extension citext;
create extension btree_gist;
create extension pg_trgm with schema billing;
create collation bytewise (locale = 'C');

create type mood as enum ('sad', 'fine', 'glad');
create type unused as enum ('a');
create type address as (street text collate bytewise, zip int);
create type span as range (subtype = float8, subtype_diff = float8mi);
create domain price as numeric(10, 2) not null default 0 check (value >= 0);
create domain tag as text check (value <> '');
comment on type mood is 'How a customer feels';

create sequence numbers start 1000 increment 5 cache 10;
create sequence countdown as int increment -1 maxvalue 100 start 100;
create sequence untouched;
create function next_number() returns text language sql as $$ select 'INV-' || nextval('public.numbers') $$;
create function is_short(text) returns boolean language sql immutable return length($1) < 100;

create table customers (
  id serial constraint pk_customers primary key,
  email citext not null unique,
  name varchar(40) not null default 'it''s, (nobody) DEFAULT x' check (is_short(name)),
  state varchar(10) not null default 'new' check (state in ('new', 'old')),
  age int check (age between 0 and 150 and age <> 13),
  mood mood default 'fine',
  joined timestamptz default '2020-01-01 00:00+02'
) with (fillfactor = 90);
alter table customers alter name set statistics 500;
comment on table customers is 'People';
comment on column customers.email is 'Unique';
comment on constraint customers_age_check on customers is 'Plausible';
create index customers_name on customers using gin (name billing.gin_trgm_ops);
create unique index customers_lower on customers (lower(name)) where state in ('old', 'gone');
create statistics customers_stats on state, age from customers;

create table places (
  id bigint generated always as identity primary key,
  ticket int generated always as identity (start with 50),
  doubled bigint generated always as (id * 2) stored,
  code text collate bytewise,
  home address,
  tags tag[],
  reach span,
  during tsrange,
  room int,
  exclude using gist (room with =, during with &&)
);
alter table places alter code set storage external, replica identity full;
alter table places cluster on places_pkey;

create table billing.invoices (
  number text primary key default next_number(),
  customer int not null references customers on delete cascade deferrable initially deferred,
  total price,
  changed int not null default 0,
  unique (customer, number) deferrable
);
create table billing.events (
  id bigserial, at date not null, customer int references customers, note text check (note <> ''),
  primary key (id, at)
) partition by range (at);
create table billing.events_2024 partition of billing.events for values from ('2024-01-01') to ('2025-01-01');
create table billing.events_2025 partition of billing.events for values from ('2025-01-01') to ('2026-01-01')
  partition by hash (id);
create table billing.events_2025_a partition of billing.events_2025 for values with (modulus 1, remainder 0);
create table billing.events_rest partition of billing.events default;
create index events_customer on billing.events (customer);
create index events_2024_note on billing.events_2024 (note);

create table animals (id serial primary key, name text not null default 'x' check (name <> ''));
create table dogs (breed text, primary key (id)) inherits (animals);
create table "Odd; Name"."A ""table""" ("Key, one" int primary key, "NOT NULL" text default E'a\nb\\');
create table memberships (a int not null, b int not null);
create unique index memberships_pair on memberships (a, b);
alter table memberships replica identity using index memberships_pair;
create table jobs (id serial primary key);
create table tickets (id serial primary key);
alter table tickets alter id set default 7;
create table audit (id serial primary key, what text);

-- The mirror cannot follow these.
create table history (note text, customer int references customers, code int unique);
create unlogged table cache (key text primary key, value bytea);
create table remarks (id int primary key, code int references history (code));

create function count_change() returns trigger language plpgsql as $$
begin new.changed := new.changed + 1; return new; end $$;
create function write_audit() returns trigger language plpgsql as $$
begin insert into public.audit (what) values (tg_table_name); return null; end $$;
create trigger counted before insert or update on billing.invoices for each row execute function count_change();
create trigger audited after insert on customers for each row execute function write_audit();
alter table customers enable always trigger audited;
create trigger audited after insert on billing.events for each row execute function write_audit();
create rule keeps as on delete to audit do instead nothing;

create view adults as select id, name from customers where age >= 18 with check option;
alter view adults alter name set default 'adult';
create view totals as select c.id, c.name, sum(total) from customers c join billing.invoices on customer = c.id group by c.id;
create view kinds as select 'a' as kind, id from animals union all select 'b', id from places;
create materialized view sums as select * from totals;
create unique index sums_id on sums (id);
create materialized view sum_count as select count(*) from sums;
create materialized view never_filled as select 1 as one with no data;
create function first_place() returns setof places language sql as $$ select * from public.places limit 1 $$;
create function invoice_count() returns bigint language sql begin atomic select count(*) from billing.invoices; end;
create procedure forget(id int) language sql as $$ delete from public.jobs where id = $1 $$;
create aggregate product(numeric) (sfunc = numeric_mul, stype = numeric, initcond = '1');
create function same_mood(mood, text) returns boolean language sql immutable as $$ select $1::text = $2 $$;
create operator === (leftarg = mood, rightarg = text, function = same_mood);
create operator === (leftarg = int, rightarg = int, function = int4eq);
create function zip_of(address) returns int language sql immutable as $$ select $1.zip $$;
create cast (address as int) with function zip_of(address);
create conversion to_latin for 'UTF8' to 'LATIN1' from utf8_to_iso8859_1;
create text search dictionary words (template = simple);
create text search configuration plain (copy = simple);
alter text search configuration plain alter mapping for word with words;
create publication outgoing for table jobs;

alter table billing.invoices enable row level security, force row level security;
create policy own_rows on billing.invoices to clerk using (customer > 0);
grant usage on schema billing to clerk;
grant select, update (total) on billing.invoices to clerk;
grant select on adults to public;
grant usage on numbers to clerk;
revoke execute on function next_number() from public;
grant create on schema public to clerk;
alter table jobs owner to clerk;
alter default privileges in schema billing grant select on tables to clerk;
do $$ begin execute format('alter database %I set work_mem = ''5MB''', current_database()); end $$;

insert into customers (email, name, age) select i || '@example.com', 'name ' || i, 20 + i from generate_series(1, 20) i;
insert into places (code, home, tags, reach) values ('a', ('Main', 1), '{x,y}', '[1.5,2)'), ('b', null, null, null);
insert into billing.invoices (customer, total) select id, id * 1.5 from customers;
insert into billing.events (at, customer) values ('2024-05-01', 1), ('2025-05-01', 2), ('2030-01-01', 3);
insert into animals default values;
insert into dogs (name, breed) values ('Rex', 'collie');
insert into "Odd; Name"."A ""table""" values (1);
insert into memberships values (1, 2);
insert into jobs select from generate_series(1, 20);
delete from jobs;
insert into history values (E'tab\there', 1, 7), (null, null, null);
insert into cache values ('k', '\x00ff');
insert into remarks values (1, 7);
alter table remarks add constraint later check (id > 5) not valid;
select nextval('countdown'), lo_from_bytea(4711, 'large');
refresh materialized view sums;
refresh materialized view sum_count;
