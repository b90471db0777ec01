/** A command loads only what it runs, since each module delays its start. */
import { assertEquals } from "@std/assert";
import { sources } from "../../fixtures/sources.ts";

/** The modules that load before `entries` can run. */
function loadedBy(...entries: string[]): readonly string[] {
  const byPath = new Map(sources.map((each) => [each.path, each]));
  const loaded = new Set(entries);
  for (const path of loaded) {
    const imports = byPath.get(path)?.imports ?? [];
    for (const { target, typeOnly, isLate } of imports) {
      if (!typeOnly && !isLate) loaded.add(target);
    }
  }
  return [...loaded];
}

Deno.test("conveyor reads its command line, and once starts its Workers, without the contract or a connector", () => {
  const loaded = loadedBy(
    "clients/ctl/conveyor.ts",
    "clients/ctl/once/once.ts",
  );
  assertEquals(
    loaded.filter((path) => /^proto\/|\/builtin\//.test(path)),
    [],
  );
});

Deno.test("once runs its router without grpc-js", () => {
  const loaded = loadedBy(
    "clients/ctl/once/once_command.ts",
    "lib/router/running_router.ts",
  );
  assertEquals(loaded.filter((path) => path.startsWith("@grpc/")), []);
});

Deno.test("the library loads the reader of pipeline files and the steps of once only for a call", () => {
  assertEquals(
    loadedBy("mod.ts").filter((path) =>
      /^clients\/ctl\/|^yaml$|forms\/pipeline/.test(path)
    ),
    [],
  );
});
