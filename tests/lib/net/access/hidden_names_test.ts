import { assertEquals } from "@std/assert";
import { quote } from "../../../../lib/base/errors.ts";
import { withoutForeignNames } from "../../../../lib/net/access/hidden_names.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

const inUse = ["shop", "löhne", "hr-1", 'a"b'];
const reach = reachOf("shop*", { isInUse: (name) => inUse.includes(name) });
const shown = (text: string) => withoutForeignNames(text, reach);

Deno.test("withoutForeignNames() hides each byte of a name that another team uses", () => {
  assertEquals(
    shown('pipelines "shop", "löhne" and "a\\"b" at sidecar hr-1: "boom"'),
    'pipelines "shop", "******" and "****" at sidecar ****: "boom"',
  );
  assertEquals(shown(`sidecar "hr-1"`), `sidecar "****"`);
  assertEquals(shown(quote("x".repeat(99))).includes("x"), false);
});

Deno.test("withoutForeignNames() keeps the team's own stages and tables", () => {
  const text = 'stage "löhne" cannot write table "hr-1"';
  assertEquals(shown(text), text);
});

Deno.test("withoutForeignNames() hides foreign names in lists without quotes", () => {
  assertEquals(
    shown("no source has all partitions of: shop-1, hr-1"),
    "no source has all partitions of: shop-1, ****",
  );
  const note = shown(
    "it stays, because only it has 2 dead letters of shop, 1 dead letter of hr",
  );
  assertEquals([note.includes("of shop"), note.includes("hr")], [true, false]);
});
