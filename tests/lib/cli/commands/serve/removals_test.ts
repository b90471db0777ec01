import { assertEquals } from "@std/assert";
import {
  followsFile,
  isRemoved,
  serveAuthor,
} from "../../../../../lib/cli/commands/serve/removals.ts";
import { authorOf } from "../../../../../lib/router/handlers/audit.ts";

const authors: Record<string, string> = {
  serve: authorOf({ peer: "", caller: serveAuthor("/pipelines") }),
  empty: authorOf({ peer: "", caller: serveAuthor(undefined) }),
  user: authorOf({ peer: "10.0.0.7:4000", caller: "serve" }),
};

Deno.test("the history tells whether a pipeline follows its file, and whether its file was removed", () => {
  const cases: [oldestFirst: string[], follows: boolean, removed: boolean][] = [
    [[], false, false],
    [["serve created"], true, false],
    [["user created"], false, false],
    [["user created", "serve updated"], true, false],
    [["serve created", "user updated"], false, false],
    [["serve created", "user disabled"], true, false],
    [["serve created", "user disabled", "user enabled"], true, false],
    [["serve created", "user deleted", "user created"], false, false],
    [["serve created", "empty disabled"], false, true],
    [["serve created", "serve disabled", "user enabled"], false, false],
    [["serve created", "serve disabled", "serve updated"], true, false],
  ];
  for (const [steps, ...expected] of cases) {
    const changes = steps.toReversed().map((step) => step.split(" "))
      .map(([who, kind]) => ({ author: authors[who!]!, kind: kind! }));
    assertEquals(
      [followsFile(changes), isRemoved(changes)],
      expected,
      `${steps}`,
    );
  }
});
