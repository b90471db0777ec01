-- The objects beside every_object.sql that only a superuser can create.
create extension file_fdw;
create function on_ddl() returns event_trigger language plpgsql as $$ begin end $$;
create event trigger watches on ddl_command_end execute function on_ddl();
create operator class reversed for type int using btree as
  operator 1 >, operator 2 >=, operator 3 =, operator 4 <=, operator 5 <, function 1 btint4cmp(int, int);
create server files foreign data wrapper file_fdw;
create user mapping for postgres server files;
create foreign table nothing (line text) server files options (filename '/dev/null');
