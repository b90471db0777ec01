import { assert, assertMatch } from "@std/assert";
import { configCodec } from "../../../../../proto/shared_codecs.ts";
import {
  assertDoes,
  book,
  checked,
  diamond,
  graph,
} from "../../../../fixtures/state/checked_plans.ts";
import { linePlan, on } from "../../../../fixtures/state/stored_plans.ts";

Deno.test("when_done on the files of another source gets a warning, in either order", async () => {
  const file = (path: string, more = {}) =>
    on("file", { path, format: "csv", types: "text", ...more });
  const removing = file("in/*.csv", { when_done: { delete: true } });
  const remover = linePlan("p", [removing, book]);
  const reader = (path: string, more = {}) =>
    linePlan("q", [file(path, more), book]);
  for (const path of ["in/*.csv", "./in/*", "in/", "in", "in/a.csv"]) {
    assertMatch(
      `${(await checked(remover, [reader(path)])).warnings}`,
      /"when_done".*pipeline "q"/,
    );
    assertMatch(
      `${(await checked(reader(path), [remover])).warnings}`,
      /"when_done" of pipeline "p"/,
    );
  }
  for (
    const other of [
      reader("in/*.txt"),
      reader("in/done/*.csv"),
      reader("in/", { exclude: ["*.csv"] }),
    ]
  ) {
    await assertDoes("nothing", remover, other, remover);
    await assertDoes("nothing", other, remover);
  }
  await assertDoes(
    "nothing",
    reader("in/"),
    linePlan("p", [file("in/"), book]),
  );
  const both = graph({ removing, all: file("in/"), book }, [
    "removing -> book",
    "all -> book",
  ]);
  const { bytes, warnings } = await checked(both);
  assertMatch(`${warnings}`, /"when_done".*stage "all"/);
  assert(!configCodec.decode(bytes).stages.some((it) => it.ownKeys));
  await assertDoes("nothing", diamond({ orders: removing }));
});
