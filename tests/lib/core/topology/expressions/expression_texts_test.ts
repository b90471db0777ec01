import { checkExpressions as check } from "../../../../fixtures/flow/expressions.ts";

Deno.test("expressions count code points, and change the case of ASCII only", () => {
  check(true, [
    "'a😀b'.substring(1) == '😀b' && 'a😀b'.substring(2, 3) == 'b'",
    "'a😀b'.indexOf('b') == 2 && 'a😀b'.indexOf('b', 2) == 2",
    "'b😀b'.lastIndexOf('b') == 2 && 'b😀b'.lastIndexOf('b', 1) == 0",
    "'😀'.lastIndexOf('') == 1 && '😀'.indexOf('') == 0",
    "'hello mellow'.indexOf('ello', 20) == -1",
    "'hello mellow'.lastIndexOf('ello', 20) == -1",
    "'ÀÉa'.upperAscii() == 'ÀÉA' && 'ÀÉA'.lowerAscii() == 'ÀÉa'",
    "'ß'.upperAscii() == 'ß' && 'İI'.lowerAscii() == 'İi'",
  ]);
  check("fails", [
    "'a😀'.substring(3) == ''",
    "'abc'.substring(2, 1) == ''",
    "'abc'.indexOf('a', -1) == 0",
  ]);
});
