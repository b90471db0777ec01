import { assertEquals } from "@std/assert";
import {
  addLog,
  sealHead,
  unsealHead,
  withEnds,
} from "../../../../lib/connectors/disk/head.ts";

function headWith(...ends: number[]) {
  const head = { id: "a", logs: [] as { end: number }[] };
  for (const [partition, end] of ends.entries()) {
    head.logs[addLog(head, { source: "in\n", partition })].end = end;
  }
  return head;
}

Deno.test("a sealed head notices each changed character, and ignores the rest of a longer one", () => {
  const head = headWith(7, 300), sealed = sealHead(head);
  assertEquals(unsealHead(`${sealed}rest\n`), head);
  for (let at = 0; at < sealed.length - 1; at++) {
    const changed = `${sealed.slice(0, at)}~${sealed.slice(at + 1)}`;
    assertEquals(unsealHead(changed), undefined);
    assertEquals(unsealHead(sealed.slice(0, at)), undefined);
  }
});

Deno.test("a mark raises the ends of a head, and lowers none", () => {
  assertEquals(withEnds(headWith(5, 9), headWith(7, 8, 0)), headWith(7, 9, 0));
});
