import { assertEquals } from "@std/assert";
import {
  type IntegerKind,
  integers,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { fits } from "../../../../../lib/connectors/shared/column_types/fitting.ts";
import { cell, json } from "../../../../fixtures/table/values.ts";

Deno.test("fits() knows both ends of each integer", () => {
  for (const [kind, { bits, isSigned }] of Object.entries(integers)) {
    const end = 2n ** BigInt(isSigned ? bits - 1 : bits);
    const min = isSigned ? -end : 0n;
    for (const valueOf of [json, cell]) {
      const found = [min - 1n, min, end - 1n, end].map((value) =>
        fits({ kind: kind as IntegerKind }, ...valueOf(`${value}`))
      );
      assertEquals(found, [false, true, true, false], kind);
    }
  }
});

Deno.test("fits() takes as bytes exactly the Base64 that an encoder writes", () => {
  const isBytes = (text: string): boolean =>
    fits({ kind: "bytes" }, ...json(`"${text}"`));
  for (let byte = 0; byte < 256; byte++) {
    for (const size of [1, 2, 3]) {
      const text = new Uint8Array(size).fill(byte).toBase64();
      assertEquals(isBytes(text), true, text);
    }
  }
  assertEquals(["YR==", "YWJ=", "YQ", "a b "].filter(isBytes), []);
});
