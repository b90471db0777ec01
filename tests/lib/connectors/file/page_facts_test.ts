import { assertEquals } from "@std/assert";
import {
  factsText,
  hasNullForRows,
  longestTable,
  nextAddress,
  signsOfMore,
} from "../../../../lib/connectors/file/page_facts.ts";
import { JsonOutline } from "../../../../lib/connectors/shared/formats/json_outline.ts";

const factsOf = (members: object) =>
  Object.entries(members).map(([path, value]) => ({ path, value }));

Deno.test("nextAddress() takes no link to another thing", () => {
  assertEquals(
    nextAddress(factsOf({ next_episode_url: "/e", next: "abc" })),
    undefined,
  );
  assertEquals(nextAddress(factsOf({ nextRecordsUrl: "/q" })), "/q");
});

Deno.test("signsOfMore() holds the last of several pages against all rows", () => {
  const facts = factsOf({ count: 250, pages: 3, "cursors.after": "abc" });
  const signs = (pages: number, rows: number) =>
    factsText(signsOfMore(facts, { pages, rows }, false));
  assertEquals([signs(3, 250), signs(2, 200)], ["", "count: 250, pages: 3"]);
});

Deno.test("longestTable() counts no links", () => {
  const outline = new JsonOutline(undefined);
  const links = Array(3).fill({ rel: "self", href: "/" });
  const document = { a: [{}], b: [{ c: [{}] }, {}], links };
  outline.push(new TextEncoder().encode(JSON.stringify(document)));
  assertEquals(longestTable(outline.tables), 2);
});

Deno.test("hasNullForRows() takes no error for an empty page", () => {
  const before = factsOf({ ok: true, code: 0, page: 1 });
  const others = [
    { ok: true, page: 2 },
    { ok: false },
    { code: 7 },
    { errors: [{}] },
  ];
  assertEquals(
    others.map((it) =>
      hasNullForRows(factsOf({ data: null, ...it }), before, "data")
    ),
    [true, false, false, false],
  );
});
