/** The statement that lists the tables of a file. */

/** Gives a JSON array of `ListedTable`. */
export const tablesSql = `select json_group_array(json(entry)) as v from (
  select json_object('schema', schema, 'name', t.name, 'isVisible', json('true'), 'kind', iif(type = 'view', type, 'table'),
    'refersTo', json((select json_group_array(json_object('schema', 'main', 'name', "table")) from pragma_foreign_key_list(t.name))),
    'key', json(iif(type = 'table',
      (select json_group_array(name order by pk) from pragma_table_info(t.name) where pk > 0), '[]'))) as entry
  from pragma_table_list as t
  where schema = 'main' and type <> 'shadow' and t.name not like 'sqlite\\_%' escape '\\' order by t.name)`;
