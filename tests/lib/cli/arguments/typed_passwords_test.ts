import { assertEquals } from "@std/assert";
import { quote } from "../../../../lib/base/errors.ts";
import { passwordHider } from "../../../../lib/cli/arguments/typed_passwords.ts";

Deno.test("a message that quotes an argument shows no password of it", () => {
  const shown = {
    "postgres://ada:a/b@c@host/shop": "postgres://ada:…@host/shop",
    'mysql://ada:a"b@host': "mysql://ada:…@host",
    [`postgres://ada:${"x".repeat(90)}@host`]: "postgres://ada:…",
    "ada:s3cret@tcp(host)/shop": "ada:…@tcp(host)/shop",
    "Server=host;Pwd={a;b}": "Server=host;Pwd=…",
    "host=db password = 'a b'": "host=db password = …",
    "https://host/a.csv?X-Amz-Signature=abc":
      "https://host/a.csv?X-Amz-Signature=…",
    "-ps3cret": "-p…",
    "https://host:8080/a@2.csv": "https://host:8080/a@2.csv",
    "lake/key=1/a.csv": "lake/key=1/a.csv",
  };
  for (const [argument, text] of Object.entries(shown)) {
    assertEquals(passwordHider([argument])(quote(argument)), `"${text}"`);
  }
});

Deno.test("a password that is also a word leaves that word alone", () => {
  const hide = passwordHider(["postgres://postgres:postgres@host"]);
  const message = 'Login failed for "postgres" at postgres://host';
  assertEquals(hide(message), message);
});
