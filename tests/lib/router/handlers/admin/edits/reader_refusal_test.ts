import { assertEquals, assertMatch } from "@std/assert";
import { readerRefusal } from "../../../../../../lib/router/handlers/admin/edits/reader_refusal.ts";
import { reachOf } from "../../../../../fixtures/net/team_tokens.ts";
import { sentenceFor } from "../../../../../../lib/core/net/access/shown_sentences.ts";

const [shop, payroll] = ["shop", "payroll"]
  .map((pipelineId) => ({ pipelineId, config: new Uint8Array(0) }));

Deno.test("a refusal names other pipelines only to a token that reaches them", () => {
  for (const kind of ["pause", "start"]) {
    for (const isEdit of [false, true]) {
      const others = [payroll], together = [shop, payroll];
      const conflict = { kind, reader: shop, source: "s", others, together };
      const { message, related } = readerRefusal(conflict, {
        isEdit,
        enabled: [shop],
      });
      const told = (reach) => sentenceFor(message, related, reach);
      assertMatch(told(undefined), /"conveyor \w+ payroll shop"/);
      assertMatch(told(reachOf("shop*")), /1 \w+ pipeline .*ask an operator/);
      assertEquals(told(reachOf("shop*")).match(/payroll|\*/), null);
    }
  }
});
