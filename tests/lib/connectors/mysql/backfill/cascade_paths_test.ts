import { assertEquals } from "@std/assert";
import { cascadesIn } from "../../../../../lib/connectors/mysql/binlog/statement.ts";
import { Words } from "../../../../../lib/connectors/mysql/binlog/words.ts";
import { CascadeGraph } from "../../../../../lib/connectors/mysql/backfill/cascade_graph.ts";
import {
  mysqlCascadePathsMax,
  pathsFrom,
} from "../../../../../lib/connectors/mysql/backfill/cascade_paths.ts";

const both = "on delete cascade on update cascade";
const named = (name: string) => ({ schema: "shop", name });

/** Each key is the name of its table, and its SQL from the columns on. */
function graphOf(...keys: string[]): CascadeGraph {
  return new CascadeGraph(
    keys.flatMap((key) =>
      cascadesIn(new Words(key, "shop"))
        .map((it) => ({
          ...it,
          feedsGenerated: false,
          child: named(key.split(" ")[0]!),
        }))
    ),
  );
}

function from(graph: CascadeGraph, changed?: string[]): string[] {
  const { paths, tangled } = pathsFrom(graph, named("a"), changed);
  return [
    ...paths.map(({ edges, set = [] }) =>
      [edges.map(({ child }) => child.name).join(""), ...set].join(" ")
    ),
    ...tangled.map(({ child }) => `copy ${child.name}`),
  ];
}

Deno.test("pathsFrom() changes the deepest rows first, and follows a new key as far as it goes", () => {
  const graph = graphOf(
    `b (x) references a (id) ${both}`,
    `c (n, y) references b (n, x) ${both}`,
    `d (c) references c (id) ${both}`,
    "e (x) references a (id) on delete set null",
  );
  assertEquals(from(graph), ["bcd", "bc", "b", "e x,"]);
  assertEquals(from(graph, ["id"]), ["bc y,id", "b x,id"]);
  assertEquals(from(graph, ["name"]), []);
  assertEquals(
    graph.parentsFirst([..."dbca"].map(named)),
    [..."abcd"].map(named),
  );
});

Deno.test("pathsFrom() passes a table that refers to itself once", () => {
  const graph = graphOf(
    `a (up) references a (id) ${both}`,
    "a (left) references a (id) on delete set null",
  );
  assertEquals(from(graph), ["aa left,", "a", "a left,"]);
});

Deno.test("pathsFrom() leaves circles, shared columns and too many paths to a copy", () => {
  assertEquals(
    from(graphOf(
      `b (a) references a (id) ${both}`,
      `a (b) references b (id) ${both}`,
      "c (x, y) references a (x, y) on delete set null",
      `c (x) references z (x) ${both}`,
    )).filter((it) => it.startsWith("copy")),
    ["copy b", "copy c", "copy c"],
  );
  const diamonds = [..."bcdefghijklmnop"].flatMap((name, n) =>
    ["x", "y"].map((it) =>
      `${name} (${it}) references ${"abcdefghijklmno"[n]} (id) ${both}`
    )
  );
  assertEquals(
    from(graphOf(...diamonds)).length < 1.1 * mysqlCascadePathsMax,
    true,
  );
});
