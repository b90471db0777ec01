/**
 * Goal: a new table that gets its key after its rows is whole, or missing. Method: an event trigger at the target
 * notes when the key comes, and causes the faults.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { copy, type CopyOptions, runOnce } from "../../../mod.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { Child } from "../../fixtures/process/child.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { assertRefusesRows } from "./refused_run.ts";
import { postgresSite } from "./sites.ts";

const isKey = "current_query() ~ 'add primary key'";

testOrSkip(postgresMissing, "a key after the rows", async (t) => {
  await using server = await PostgresServer.start();
  const from = await postgresSite(server);
  const to = await postgresSite(server);
  await from.query(
    `create table t (code text, id int, note text, primary key (id, code));
    insert into t select '0' || n % 2, n / 2, md5(n::text) from generate_series(1, 20000) n`,
  );
  await to.query("create sequence keys");
  /** `fault` runs before the key is added. The table is `draft` there. */
  const prepare = (fault = "") =>
    to.query(
      `drop table if exists t; drop function if exists watch cascade; alter sequence keys restart;
      create function watch() returns event_trigger language plpgsql as $$
        declare draft text := substring(current_query() from 'alter table (\\S+)');
        begin if ${isKey} then perform nextval('keys'); ${fault} end if; end $$;
      create event trigger watch on ddl_command_start when tag in ('ALTER TABLE') execute function watch()`,
    );
  const isLate = async () =>
    (await to.query("select is_called from keys"))[0]!.is_called === true;
  const tables = async () =>
    (await to.query("select relname from pg_stat_user_tables"))
      .map((it) => it.relname);
  const copyTable = (options: CopyOptions = {}, url = to.url) =>
    copy(from.url, url, { table: "t", ...options });
  const assertWhole = async () => {
    const sum = "select count(*), sum(hashtext(t::text)) from t";
    assertEquals(await to.query(sum), await from.query(sum));
    assertEquals(await to.shape("t"), await from.shape("t"));
    assertEquals(await tables(), ["t"]);
  };
  /** Cuts the connection at the first answer that has `text`, from the first COPY on. */
  const copyWithLost = async (text: string) => {
    const url = new URL(to.url);
    await using proxy = new TcpProxy(Number(url.port));
    const awaited = ["COPY ", text];
    proxy.tamperAnswers = (bytes) => {
      const answer = new TextDecoder().decode(bytes);
      while (awaited.length > 0 && answer.includes(awaited[0]!)) {
        awaited.shift();
        if (awaited.length === 0) throw new Error("The answer is lost");
      }
    };
    url.port = `${proxy.port}`;
    url.search = "sslmode=disable";
    await copyTable({}, url.href);
    assertEquals(awaited, []);
  };

  await t.step("has its usual name, also after a repeated COPY", async () => {
    await prepare();
    await copyWithLost("COPY ");
    await assertWhole();
    assertEquals(await isLate(), true);
  });

  await t.step("a batch that commits twice leaves no table", async () => {
    await prepare();
    await assertRejects(() => copyWithLost("COMMIT"), Error, "have become");
    assertEquals(await tables(), []);
  });

  await t.step(
    "a row that commits after the count leaves no table",
    async () => {
      await prepare(
        "execute format('insert into %s table %1$s limit 1', draft);",
      );
      await assertRejects(copyTable, Error, '"t" do not allow the primary key');
      assertEquals(await tables(), []);
    },
  );

  await t.step("a run that has lost its lock waits for no key", async () => {
    await prepare(
      `perform pg_terminate_backend(pid) from pg_locks where locktype = 'advisory';
      for n in 1..2000 loop exit when (select last_value from keys) > 1; perform pg_sleep(0.01); end loop;
      perform nextval('keys');`,
    );
    await assertRejects(copyTable, Error, "broke");
    const [next] = await to.query("select nextval('keys')::int as n");
    assertEquals(Number(next!.n), 2);
    await until(async () =>
      Number((await to.query("table keys"))[0]!.last_value) === 3
    );
    assertEquals(await tables(), []);
  });

  await t.step("kill -9 before the key leaves only a draft", async () => {
    await prepare(
      "while (select last_value from keys) = 1 loop perform pg_sleep(0.01); end loop;",
    );
    const script = new URL("./frozen_copy.ts", import.meta.url);
    await using killed = new Child(script, from.url, to.url);
    await until(isLate);
    await killed.killAfter(0);
    assertEquals((await tables()).includes("t"), false);
    await to.query("select nextval('keys')");
    await copyTable();
    await assertWhole();
  });

  await t.step(
    "comes first if a write needs it, or a reader sees it",
    async () => {
      const skips = { replace: true, write: { on_conflict: "nothing" } };
      for (const options of [{ append: true }, skips]) {
        await prepare();
        await copyTable(options);
        await assertWhole();
        assertEquals(await isLate(), false);
      }
    },
  );

  await t.step(
    "comes first if the server limits the files of a sort",
    async () => {
      await prepare();
      await copyTable({}, `${to.url}?temp_file_limit=0`);
      await assertWhole();
      assertEquals(await isLate(), false);
    },
  );

  await t.step("comes first if keys can become equal", async () => {
    await prepare();
    await from.query(
      "truncate t; insert into t values ('1', 1), ('01', 1)",
    );
    await assertRefusesRows(copyTable({ types: { code: "integer" } }));
    await assertRefusesRows(copyTable({ write: { key: ["id"] } }));
    const read = {
      url: from.url,
      snapshot: ["t"],
      definitions: true,
    };
    const write = { url: to.url, table: "t", create: true, replace: true };
    const fold = "export default (it) => ({ json: { ...it.json, code: 'a' } })";
    const { refused, refused_file } = await runOnce(
      {
        id: "folds",
        stages: [
          { id: "read", connector: { postgres: read } },
          { id: "fold", function: fold },
          { id: "write", connector: { postgres: write } },
        ],
        edges: ["read -> fold -> write"],
      },
      { onWarning: () => {} },
    );
    assertEquals(refused, 1);
    await Deno.remove(refused_file!);
    assertEquals(await tables(), []);
  });
});
