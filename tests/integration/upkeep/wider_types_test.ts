/** Goal: a later copy loses no value if one type holds the other. Method: the source gets another type and other rows. */
import { assertEquals } from "@std/assert";
import { copy } from "../../../mod.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgresSite } from "./sites.ts";

/** A type, and a value at its edge as SQL. */
type Sample = readonly [type: string, value: string];

interface Migration {
  readonly before: Sample;
  readonly after: Sample;
  /** The type of the copy after the migration. */
  readonly common: string;
}

const shortText: Sample = ["character varying(5)", "'ab  '"];
const longText = "repeat('é', 5000) || ' '";

const pairs: readonly (readonly [narrow: Sample, wide: Sample])[] = [
  [["real", "0.1"], ["double precision", "0.1234567890123456"]],
  [["real[]", "'{3.4028235e38,NaN}'"], ["double precision[]", "'{1e308}'"]],
  [shortText, ["character varying", longText]],
  [shortText, ["text", longText]],
  [["character varying", longText], ["text", longText]],
  [["character varying(5)[]", "array['ab  ']"], ["text[]", "'{abcdefg}'"]],
  [["bigint", "-9223372036854775808"], ["numeric(19,0)", "1e19 - 1"]],
  [["numeric(5,-2)", "9999900"], ["numeric", "0.001"]],
];

const migrations: readonly Migration[] = [
  ...pairs.flatMap(([narrow, wide]) => [
    { before: narrow, after: wide, common: wide[0] },
    { before: wide, after: narrow, common: wide[0] },
  ]),
  {
    before: ["json", `'{"b": 1,  "a": 2, "a": 3}'`],
    after: ["jsonb", `'{"a": 1}'`],
    common: "json",
  },
];

testOrSkip(
  postgresMissing,
  "a column holds the rows from before and after a change of its type",
  async () => {
    await using server = await PostgresServer.start();
    const from = await postgresSite(server);
    const to = await postgresSite(server);
    for (const [id, side] of (["before", "after"] as const).entries()) {
      const samples = migrations.map((it) => it[side]);
      const columns = samples.map(([type], n) => `c${n} ${type}`);
      await from.query(`drop table if exists t;
        create table t (id int primary key, ${columns});
        insert into t values (${id}, ${samples.map(([, value]) => value)})`);
      await copy(from.url, to.url, { table: "t", key: "id" });
    }
    for (const [n, { before, after, common }] of migrations.entries()) {
      const rows = await to.query(`
        select format_type(atttypid, atttypmod) as type, c${n}::text as value
        from t, pg_attribute where attrelid = 't'::regclass and attname = 'c${n}' order by id`);
      const expected = [];
      for (const [type, value] of [before, after]) {
        // A real that arrives after the change comes as its shortest text.
        const sent = expected.length > 0 ? "::text" : "";
        const [row] = await to.query(
          `select (${value})::${type}${sent}::${common}::text as value`,
        );
        expected.push({ type: common, value: row!.value });
      }
      assertEquals(rows, expected, `${before[0]} to ${after[0]}`);
    }
  },
);
