import { assertEquals } from "@std/assert";
import { TrimMargin } from "../../../../lib/connectors/redis/trim_margin.ts";

function countsOf(length: number, added: number) {
  return { length, added, firstId: "1-0", lastId: "2-0" };
}

Deno.test("TrimMargin allows no rest for a short stream, also before its first trim", () => {
  const allows = (length: number, added: number) =>
    new TrimMargin().allowsRestAfter(countsOf(length, added), 0);
  assertEquals([allows(90, 90), allows(1_000, 9_000)], [false, false]);
  assertEquals([allows(1_000, 1_000), allows(5_000, 9_000)], [true, true]);
});

Deno.test("TrimMargin allows no rest in which the writers could push unread entries out", () => {
  const allows = (length: number, perSecond: number) => {
    const margin = new TrimMargin();
    margin.allowsRestAfter(countsOf(length, 50_000), 0);
    const added = 50_000 + perSecond / 100;
    return margin.allowsRestAfter(countsOf(length, added), 10);
  };
  assertEquals([allows(5_000, 30_000), allows(11_999, 30_000)], [false, false]);
  assertEquals([allows(5_000, 1_000), allows(12_000, 30_000)], [true, true]);
});
