import { assert, assertEquals } from "@std/assert";
import * as library from "../../mod.ts";
import { sources } from "../fixtures/sources.ts";

/** `AsyncIterable` is a type of the language that has no value. */
function isBuiltIn(name: string): boolean {
  return name in globalThis || name === "AsyncIterable";
}

/** `deno doc --lint` checks all other signatures. */
Deno.test("mod.ts exports the types that its constructors take", () => {
  const exported = sources.filter(({ path }) =>
    /^(clients\/|lib\/router\/)?mod\.ts$/.test(path)
  )
    .flatMap((
      { text },
    ) => [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)])
    .flatMap(([, names]) => names!.match(/\w+/g) ?? []);
  const taken = sources.flatMap(({ text }) =>
    text.split(/^export class /m).slice(1)
  )
    .filter((text) => /^\w+/.exec(text)![0] in library)
    .flatMap((text) =>
      /^ {2}constructor\(([^]*?)\) \{$/m.exec(text)?.[1]?.match(
        /\b[A-Z]\w+/g,
      ) ?? []
    );
  assert(taken.includes("LeaseKeeper"));
  assertEquals(
    taken.filter((name) => !exported.includes(name) && !isBuiltIn(name)),
    [],
  );
});
