/** Goal: `copy` between local files, pipes and SQLite, as a user types it. Method: its own process, in a shell. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { rowsXml, workbookOf } from "../../fixtures/formats/zips.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";

const orders = "id,zip,total\n1,01067,9.9\n2,10115,NA\n3,80331,55.9\n";

function taken(folder: CopyFolder, file: string, query: string) {
  return () => {
    const rows = folder.rows(file, query);
    Deno.removeSync(`${folder.path}/${file}`);
    return rows;
  };
}

Deno.test("copy names a table after its workbook, and ends with the columns", async () => {
  using folder = new CopyFolder();
  const sheets = { a: rowsXml(["town"], ["Oslo"]) };
  Deno.writeFileSync(`${folder.path}/sales.xlsx`, workbookOf(sheets));
  const { found, stderr } = await folder.both(
    "conveyor copy sales.xlsx shop.db",
    taken(folder, "shop.db", "select * from sales"),
  );
  assertEquals(found, [["Oslo"]]);
  assertMatch(stderr, /TABLE +COLUMN +TYPE\nsales +town +TEXT\n$/);
});

Deno.test("copy flattens JSON from a pipe, and merges no two fields", async () => {
  using folder = new CopyFolder();
  folder.write(
    "events",
    '{"id":9007199254740993,"user":{"id":7,"home":{"zip":"007"}},"user_id":8,"tags":[1.10]}\n',
  );
  const { found } = await folder.both(
    "cat events | conveyor copy - events.db --table events --flatten",
    taken(
      folder,
      "events.db",
      "select id || '', user__id, user__home__zip, user_id, tags from events",
    ),
  );
  assertEquals(found, [["9007199254740993", 7, "007", 8, "[1.10]"]]);
  await folder.sh(
    `echo '{"a":{"b":1},"a__b":2}' | conveyor copy - - --flatten`,
    1,
    /two fields become "a__b"/,
  );
});

Deno.test("copy writes exactly one file, and prints it as JSON lines or CSV", async () => {
  using folder = new CopyFolder().write("orders.csv", orders);
  await folder.sh("conveyor copy orders.csv orders.parquet", 0, /id +bigint/);
  assertEquals(folder.names(), ["orders.csv", "orders.parquet"]);
  const { found } = await folder.both(
    "conveyor copy orders.parquet -",
    ({ stdout }) => stdout.trim().split("\n").map((line) => JSON.parse(line)),
  );
  assertEquals(found[1], { id: 2, zip: "10115", total: null });
  const { stdout } = await folder.sh(
    "conveyor copy orders.parquet - --format csv",
  );
  assertEquals(stdout, orders.replace("NA", ""));
});

Deno.test("copy leaves a target that has data, until a flag says what to do", async () => {
  using folder = new CopyFolder().write("orders.csv", orders);
  const counts = {
    "shop.db": () => folder.rows("shop.db", "select * from orders").length,
    "out.jsonl": () => folder.lines("out.jsonl").length,
  };
  for (const [target, count] of Object.entries(counts)) {
    const line = `conveyor copy orders.csv ${target}`;
    await folder.sh(line);
    const { stderr } = await folder.sh(line, 78, /--replace(,| or) --append/);
    assert(!stderr.includes("require_empty"), stderr);
    assertEquals(count(), 3);
    await folder.sh(`${line} --append`);
    assertEquals(count(), 6);
    await folder.sh(`${line} --replace`);
    assertEquals(count(), 3);
  }
  await folder.sh("ln -s orders.csv link.csv");
  await folder.sh("conveyor copy orders.csv link.csv --replace", 64, /same as/);
});

Deno.test("copy offers --key only where it works, and gives its own table that key", async () => {
  using folder = new CopyFolder().write("orders.csv", orders);
  const line = "conveyor copy orders.csv shop.db";
  await folder.sh(`${line} && ${line}`, 78, /--append or --key COLUMN\n/);
  await folder.sh(
    `${line} --append && ${line} --key id`,
    78,
    /its rows do not allow the key \(id\)/,
  );
  await folder.sh(`${line} --replace --key id`);
  folder.write("orders.csv", "id,zip,total\n1,01067,1\n4,20095,2\n");
  await folder.sh(`${line} --key id`);
  assertEquals(
    folder.rows("shop.db", "select count(*), sum(total) from orders"),
    [[4, 58.9]],
  );

  folder.rows(
    "shop.db",
    "create table theirs as select 1 as id, 2 as zip, 3 as total",
  );
  await folder.sh(`${line} --table theirs`, 78, /--replace or --append\n/);
  await folder.sh(
    `${line} --table theirs --key id`,
    78,
    /Create a unique index/,
  );
  folder.rows("shop.db", "create unique index ids on theirs (id)");
  await folder.sh(`${line} --table theirs --key id`);
  assertEquals(folder.rows("shop.db", "select sum(total) from theirs"), [[3]]);
});

Deno.test("the end of a copy has a line for each table that it wrote, and for no other", async () => {
  using folder = new CopyFolder();
  folder.rows("from.db", "create table a as select 1 as n union select 2");
  folder.rows("from.db", "create table b (n integer)");
  folder.rows("to.db", "create table earlier (n integer)");
  const line = "conveyor copy from.db --tables '*'";
  const lines = /^Rows copied from "a": 2\nRows copied from "b": 0\n/m;
  await folder.sh(`${line} out/`, 0, lines);
  await folder.sh(
    `${line} to.db`,
    0,
    /"a" was written. Rows: 2\n.*"b" was written. Rows: 0\n2 read.*\n$/,
  );
  const { stdout } = await folder.sh(
    `${line} to.db --append -o json`,
    0,
    lines,
  );
  folder.rows("from.db", "create view v as select 1");
  await folder.sh(
    `${line} to.db --replace`,
    0,
    /refused in .*\nWarning: .*views=v.*\n$/,
  );
  assertEquals(
    JSON.parse(stdout).columns.map(({ table }: { table: string }) => table),
    ["a", "b"],
  );
});

Deno.test("a mistyped key leaves no table, and a key that merges rows gets a warning", async () => {
  using folder = new CopyFolder().write("orders.csv", `${orders}3,01067,1\n`);
  const line = "conveyor copy orders.csv shop.db --key";
  await folder.sh(`${line} idd`, 1, /each field of "key" \("idd"\)/);
  await folder.sh(`${line} id`, 0, /Warning: .* 4 rows became 3\./);
  const { stderr } = await folder.sh(`${line} 'id, zip' --table lines`);
  assert(!stderr.includes("Warning"), stderr);
  assertEquals(folder.rows("shop.db", "select count(*) from lines"), [[4]]);
});

Deno.test("the advice of copy works as flags: for types, for an option, and for refused rows", async () => {
  using folder = new CopyFolder().write("in.csv", "day,n\n01/02/2024,=1\n");
  const flagIn = ({ stderr }: { stderr: string }, flag: string) =>
    new RegExp(`(--${flag} '.*?')`).exec(stderr)?.[1];
  const first = await folder.sh("conveyor copy in.csv - --format csv");
  const { stdout } = await folder.sh(
    `conveyor copy in.csv - --format csv ${flagIn(first, "types")} ${
      flagIn(first, "write")
    }`,
  );
  assertMatch(stdout, /^day,n\n2024-0[12]-0[12],=1\n$/);

  folder.write("n.csv", "n\n1\ntwo\n");
  const line = "conveyor copy n.csv shop.db --types 'n: integer'";
  const refused = await folder.sh(line, 1, /With --append, the other rows/);
  assertMatch(refused.stderr, /^2 read, 0 written, /m);
  assertEquals(refused.stderr.match(/line 3/g)?.length, 1, refused.stderr);
  await folder.sh(`${line} --replace`, 1, /and copy again\n/);
  const { stderr } = await folder.sh(`${line} --append`, 1);
  const [, file] = /repeat the command with --replay (\S+)/.exec(stderr)!;
  folder.edit(file!, /("payload_text":".*?)two/, "$12");
  await folder.sh(`${line} --append --replay ${file}`);
  assertEquals(folder.rows("shop.db", "select n from n"), [[1], [2]]);

  folder.write("t.csv", "Sales of May\nid, n\n1, 2\n");
  const titled = "conveyor copy t.csv shop.db --append --types auto";
  await folder.sh(titled, 1, /--skip-lines 1\n.*and copy again\n$/);
  await folder.sh(`${titled} --skip-lines 1 --types 'n: text'`);
  assertEquals(folder.rows("shop.db", "select * from t"), [[1, "2"]]);
  const lacking = await folder.sh("conveyor copy no.csv shop.db", 78);
  assertEquals(lacking.stderr.match(/no file matches/gi)?.length, 1);
});

Deno.test("at a terminal, a note erases the bar first", async () => {
  using folder = new CopyFolder().write("in.csv", "n\n1\nNA\n");
  const { stdout } = await folder.sh(
    'script -qec "${all[*]@Q} copy in.csv shop.db" /dev/null </dev/null',
  );
  assert(stdout.includes("\x1b[KAssumed that"), stdout);
});

Deno.test("a wrong address fails at once, shows no password, and replaces nothing", async () => {
  using folder = new CopyFolder().write("out.csv", orders);
  await folder.sh("conveyor copy out.csv shop.db");
  const login = `ada:hunter2@127.0.0.1:${freePorts(1)[0]}`;
  const codes = {
    [`postgres://${login}/shop out.csv --table t --replace`]: 69,
    [`postgres://${login}/shop - --query 'select 1'`]: 69,
    [`shop.db postgres://${login}/shop --tables '*'`]: 69,
    [`out.csv mysql://${login}/shop`]: 69,
    [`http://${login}/a.csv?sig=hunter2 out.csv --replace`]: 78,
    [`postgres:/${login}/shop out.csv --replace`]: 64,
    [`ftp://${login}/a.csv out.csv --replace`]: 64,
    [`a.csv b.csv postgres://${login}/shop`]: 64,
    [`out.csv postgres://${login}/shop --print`]: 0,
    [`out.csv postgres://127.0.0.1/shop --print --write 'tls: { cert: "-----BEGIN a", key: "-----BEGIN hunter2" }'`]:
      0,
    "out.csv postgres://127.0.0.1/shop --print --write 'pasword: hunter2'": 64,
    "absent.csv out.csv --replace": 78,
    "out.csv a.db --data-dir state": 64,
  };
  for (const [words, code] of Object.entries(codes)) {
    const { stdout, stderr } = await folder.sh(`conveyor copy ${words}`, code);
    assert(!/hunter2|waited for 60/.test(stdout + stderr), stdout + stderr);
  }
  assertEquals(folder.names(), ["out.csv", "shop.db"]);
  assertEquals(`${folder.lines("out.csv").join("\n")}\n`, orders);
});

Deno.test("the help of copy has examples that work, and no flags of routers", async () => {
  using folder = new CopyFolder().write("orders.csv", orders);
  const { stdout } = await folder.sh("conveyor copy --help");
  assert(!/--router|--tls|--bearer|--data-dir/.test(stdout), stdout);
  const [, first] = /^Examples:\n\n +\S+ (.*)/m.exec(stdout)!;
  await folder.sh(`conveyor ${first}`);
  assertEquals(folder.rows("shop.db", "select max(total) from orders"), [[
    55.9,
  ]]);
});
