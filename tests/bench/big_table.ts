/** The table of 12 columns that the benches of `copy` use, in the SQL of PostgreSQL. `n` is the number of a row. */
export const columns =
  `id bigint primary key, shop bigint, items int, price numeric(12,2), kilos float8, is_sent boolean,
  due date, seen timestamptz, code uuid, state text, buyer text, remark text`;
export const values =
  `n, n * 104729::bigint % 999983, n % 23, n % 90000 / 100.0, n / 3.0, n % 4 = 0, date '2025-03-01' + n % 700,
  to_timestamp(1780000000 + n), md5(n::text)::uuid, (array['new', 'packed', 'gone'])[1 + n % 3], 'Jörg ' || n % 8999,
  case when n % 9 > 0 then 'Call first, and use the back gate ' || md5((n % 66667)::text) end`;
