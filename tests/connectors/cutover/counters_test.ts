/** The numbers at which the target's sequences go on after a move from MySQL. */
import { assertEquals } from "@std/assert";
import { sequencesOf } from "../../../lib/builtin/postgres/counters.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "a sequence goes past the counter of the source, and past all values",
  async () => {
    await using server = await PostgresServer.start();
    const { sql } = server;
    await sql.unsafe(`create table items (id serial, line serial);
    insert into items values (7, 40)`);
    const valuesAfter = async (next: string) =>
      (await sequencesOf(sql, [{ target: "items", column: "id", next }])).map((
        { value },
      ) => value);
    assertEquals(await valuesAfter("20"), ["20", "41"]);
    assertEquals(await valuesAfter("3"), ["8", "41"]);
  },
);
