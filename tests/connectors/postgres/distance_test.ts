/** The numbers of round trips to a distant PostgreSQL. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import {
  type Answer,
  RowConnection,
} from "../../../lib/connector/builtin/postgres/copy/row_connection.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";

/** The first value of each row. */
function textsOf({ view, starts }: Answer): string[] {
  return starts.map((at) =>
    `${
      Buffer.from(view.buffer, view.byteOffset + at + 6, view.getInt32(at + 2))
    }`
  );
}

testOrSkip(postgresMissing, "a distant PostgreSQL", async (t) => {
  await using server = await PostgresServer.start({ roundTripMs: 2 });
  const { link, url } = server;

  await t.step("queries for rows share a round trip", async () => {
    await using owner = new AsyncDisposableStack();
    const connection = owner.adopt(
      new RowConnection({ url, tls: undefined }, {}),
      (it) => it.close(),
    );
    const rows = (text: string, count: number) =>
      connection.query(`select $1::text from generate_series(1, ${count})`, [
        text,
      ]);
    (await rows("released", 9_000)).release();
    const counts = [1, 9_000, 0, 2, 20_000, 3];
    const trips = await link.tripsOf(async () => {
      const failed = assertRejects(() => connection.query("select 1 / 0"));
      const answers = await Promise.all(counts.map((n) => rows(`of ${n}`, n)));
      await failed;
      assertEquals(
        answers.map(textsOf),
        counts.map((n) => Array(n).fill(`of ${n}`)),
      );
    });
    assertTrips(trips.filter((trip) => trip.includes("select")), 1);

    const large = "x".repeat(2 ** 20);
    const [cut] = await Promise.all([
      rows(large, 20),
      assertRejects(() => rows("behind", 1), Error, "closed"),
    ]);
    assert(cut.isCut && connection.isClosed);
    assert(textsOf(cut).join("") === large.repeat(5));
  });
});
