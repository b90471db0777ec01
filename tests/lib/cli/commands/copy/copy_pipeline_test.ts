import { win32 } from "node:path";
import { assertEquals, assertThrows } from "@std/assert";
import { commands } from "../../../../../lib/cli/commands.ts";
import {
  type Copy,
  copyOf,
} from "../../../../../lib/cli/commands/copy/copy_pipeline.ts";
import { optionsOf } from "../../../../../lib/cli/commands/copy/given_options.ts";
import { globalFlags } from "../../../../../lib/cli/global_flags.ts";
import { readFlags } from "../../../../../lib/cli/arguments/flags.ts";
import { addressOf } from "../../../../../lib/connectors/addresses.ts";
import type { Surroundings } from "../../../../../lib/connectors/shared/contract/address.ts";

const pg = "postgres://ada:x@localhost/shop", my = "mysql://host/shop";

const unix: Surroundings = {
  variables: {},
  fileAt: (path) => ({
    real: `/${path.replace(/\/$/, "")}`,
    kind: undefined,
    start: "",
  }),
};

function copy(line: string, around = unix): Copy {
  const known = commands.find(({ name }) => name === "copy")!.flags!;
  const { words, flags } = readFlags(
    [...known, ...globalFlags],
    line.split(" "),
  );
  const [from, to] = words.map((word) => addressOf(word, around));
  return copyOf(from!, to!, optionsOf(flags));
}

Deno.test("copy chooses the name of the target table", () => {
  const tables = {
    [`in/2026.csv ${pg}`]: '"2026"',
    [`orders/*.csv ${my}`]: "orders",
    [`https://host/Orders.csv?sig=x a.db`]: "orders",
    [`a.csv ${my} --table raw.Orders`]: "raw.`Orders`",
    [`${pg} ${my} --table public.orders`]: "orders",
    [`${my} ${pg} --table shop.orders`]: "shop.orders",
    [`a.db ${pg} --table a.b`]: '"a.b"',
    [`${pg} ${pg} --table a --into b`]: "b",
    [`${my} ${pg} --tables a,b`]: '"{{metadata.table}}"',
    [`${my} ${pg} --tables shop.* --into raw`]: 'raw."{{metadata.table}}"',
  };
  assertEquals(
    Object.keys(tables).map((line) => copy(line).sink.options.table),
    Object.values(tables),
  );
});

Deno.test("--format is for the target if its name has none, and else for the source", () => {
  const formats = {
    "a.dat b.parquet": ["csv", undefined],
    "- a.db --table t": ["csv", undefined],
    "a.parquet -": ["auto", "csv"],
    "a.parquet out/": ["auto", "csv"],
  };
  for (const [words, wanted] of Object.entries(formats)) {
    const { source, sink } = copy(`${words} --format csv`);
    assertEquals([source.options.format, sink.options.format], wanted);
  }
});

Deno.test("--connections is for each end that is PostgreSQL", () => {
  const ends = {
    [`${pg} ${pg} --table a --into b`]: [2, 2],
    [`${pg} a.db --table a`]: [2, undefined],
    [`${my} ${pg} --table a`]: [undefined, 2],
  };
  for (const [words, wanted] of Object.entries(ends)) {
    const { source, sink } = copy(`${words} --connections 2`);
    assertEquals([source, sink].map((it) => it.options.connections), wanted);
  }
});

Deno.test("copy refuses to read its own output, and flags that it would ignore", () => {
  const refusals = {
    "a.csv a.csv": "same as FROM",
    "*.csv all.csv": "same as FROM",
    "out/a.csv out/ --replace": "contains the other",
    "in/ in/shop.db": "contains the other",
    "s3://lake/a s3://lake/a/b.csv": "contains the other",
    [`${pg} postgresql://127.0.0.1:5432/shop --table t`]: "--into",
    [`${pg} a.csv`]: "needs --table",
    "- a.db": "needs --table",
    [`${pg} a.csv --tables *`]: "or a folder",
    "a.csv b.csv --key id": "no database",
    "a.csv a.db --replace --append": "does not go with",
    "a.csv a.db --connections 2": "several connections",
    [`a.csv ${pg} --connections 0`]: "from 1 to 16",
    "a.csv b.xlsx": "not written",
    "a.csv out": "no known ending",
    "a.csv kafka://host:9092/t": "only be read",
  };
  for (const [line, text] of Object.entries(refusals)) {
    assertThrows(() => copy(line), Error, text, line);
  }
});

Deno.test("copy understands the paths of Windows", () => {
  const windows: Surroundings = {
    variables: {},
    system: "windows",
    fileAt: (path) => {
      const real = win32.resolve("C:\\work", path);
      const kind = real === "C:\\work\\orders" ? "folder" : undefined;
      return { real, kind, start: "" };
    },
  };
  for (
    const from of [
      "orders",
      ".\\orders\\",
      "C:\\work\\orders\\*.csv",
      "C:\\a@b\\orders.csv",
    ]
  ) {
    assertEquals(copy(`${from} a.db`, windows).table, ["orders"], from);
  }
  for (
    const line of [
      "orders orders\\all.csv",
      "orders orders\\a.db",
      "orders\\*.csv orders\\all.csv",
      "out\\a.csv out\\",
    ]
  ) {
    assertThrows(() => copy(line, windows), Error, "contains the other");
  }
  const folderOf = (to: string) =>
    copy(`a.csv ${to}`, windows).sink.options.folder;
  assertEquals(["out\\", "D:\\"].map(folderOf), ["out", "D:/."]);
});
