/** What providers put into a customer's database, in our own words. A superuser runs each script. */

/** "mover" is the customer's administrator. Roles belong to a server, so each script has its own. */
export const providers = {
  /** As at Supabase: schemas of services, event triggers, a publication, and extensions. */
  services: `
    create role host_admin superuser; create role host_auth; create role host_board;
    create schema auth authorization host_auth; create schema vault authorization host_admin;
    create schema addons authorization host_admin;
    grant usage on schema auth, addons to public; grant all on schema addons to host_board;
    set role host_auth;
    create table auth.users (id serial primary key); insert into auth.users default values;
    alter table auth.users enable row level security; grant select, references, trigger on auth.users to mover;
    create function auth.uid() returns int language sql as 'select 1';
    set role host_admin;
    create table vault.secrets (id serial primary key); insert into vault.secrets default values;
    create table vault.empty ();
    create extension pageinspect schema addons; create extension citext schema addons;
    create function addons.on_ddl() returns event_trigger language plpgsql as 'begin end';
    create event trigger host_watch on ddl_command_end execute function addons.on_ddl();
    create publication host_live;
    alter default privileges in schema public grant all on tables to host_board;
    reset role`,
  /** As at Cloud SQL: a group owns the database, and has rights on the server's functions. */
  group: `
    create role cloud_group; grant cloud_group to mover;
    do $$ begin execute format('alter database %I owner to cloud_group', current_database()); end $$;
    grant all on schema public to cloud_group;
    grant execute on function pg_replication_origin_create to cloud_group`,
  /** As at Neon: default rights of the provider's superuser. */
  defaults: `
    create role branch_admin superuser; create role branch_group role mover;
    alter default privileges for role branch_admin in schema public
      grant all on tables to branch_group with grant option`,
  /** As at Azure: a group owns the schema "public". */
  public: `
    create role blue_admin role mover; alter schema public owner to blue_admin;
    revoke all on schema public from public; grant execute on function pg_stat_reset() to blue_admin;
    create extension sslinfo schema pg_catalog`,
  /** As at RDS: a group without objects, a schema of tools, and an extension in "public". */
  tools: `
    create role river_group role mover; create schema river_tools;
    create function river_tools.version() returns int language sql as 'select 1';
    create extension pgstattuple; grant execute on function pg_relpages(text) to river_group`,
};
