/**
 * Goal: no `since` mark is at or below `oldestLevel`. Each router has that level, so such a mark is dead code.
 * Method: the test asks the options of each connector. It also reads the source, because a mark can hold only for
 * some texts, or lie outside a connector.
 */
import { readdirSync } from "node:fs";
import { assertEquals } from "@std/assert";
import { builtins } from "../../../../lib/connectors/connectors.ts";
import { pollingFunction } from "../../../../lib/connectors/function/definition.ts";
import { rolesOf } from "../../../../lib/connectors/shared/contract/definition.ts";
import {
  choice,
  group,
  list,
  mapping,
  optional,
  type OptionType,
  since,
} from "../../../../lib/connectors/shared/contract/option.ts";
import { oldestLevel } from "../../../../lib/core/cluster/state/command_levels.ts";

const lib = new URL("../../../../lib/", import.meta.url);
const advice = `Delete each mark up to level ${oldestLevel}`;

/** The paths of the options that have a dead mark. */
function deadOptions(type: OptionType, path: string): string[] {
  const values = type.kind === "choice" ? type.names : [undefined];
  const isDead = values.map((value) => type.levelOf?.(value) ?? 0)
    .some((level) => level > 0 && level <= oldestLevel);
  const inner = type.kind === "group"
    ? Object.entries(type.fields)
      .flatMap(([name, field]) => deadOptions(field.type, `${path}.${name}`))
    : "item" in type
    ? deadOptions(type.item, path)
    : [];
  return isDead ? [path, ...inner] : inner;
}

/** The levels in the calls of `since` that are dead, or that are no plain number. */
function deadCalls(source: string): string[] {
  return Array.from(
    source.matchAll(/(?<![.#\w]|async )since\(\s*([^,]*),/g),
    ([, level]) => level!,
  ).filter((level) => !(Number(level) > oldestLevel));
}

Deno.test("no option of a connector has a mark at or below the oldest level", () => {
  const found = [...builtins, pollingFunction].flatMap((connector) =>
    rolesOf(connector).flatMap((role) =>
      deadOptions(connector[role]!.options.type, `${connector.name} ${role}`)
    )
  );
  assertEquals(found, [], advice);
});

Deno.test("each call of since() in lib has a number above the oldest level", () => {
  const found = readdirSync(lib, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts"))
    .flatMap((path) =>
      deadCalls(Deno.readTextFileSync(new URL(path, lib)))
        .map((level) => `${path}: ${level}`)
    );
  assertEquals(found, [], `${advice}, and write each level as a number`);
});

Deno.test("no setting of a stage has a level at or below the oldest level", () => {
  const source = Deno.readTextFileSync(
    new URL("pipelines/plan/pipeline_level.ts", lib),
  );
  const found = source.matchAll(/(\w+Level) = (\d+)/g)
    .filter(([, , level]) => Number(level) <= oldestLevel)
    .map(([, name]) => name);
  assertEquals([...found], [], advice);
});

Deno.test("the search finds a dead mark at any depth, and no live one", () => {
  const marked = (level: number) => {
    const format = since(level, choice("a", "b"), (name) => name === "b");
    const inner = group({ format: optional(list(format), "") });
    return group({ columns: optional(mapping(inner), "") }).type;
  };
  assertEquals(deadOptions(marked(oldestLevel), "a"), ["a.columns.format"]);
  assertEquals(deadOptions(marked(oldestLevel + 1), "a"), []);
  assertEquals(
    deadCalls(`since(\n  3,\n  since(level, since(${oldestLevel + 1}, url)))`),
    ["3", "level"],
  );
});
