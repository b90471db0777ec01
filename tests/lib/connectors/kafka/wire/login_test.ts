import { assertEquals, assertRejects } from "@std/assert";
import { WrongSetup } from "../../../../../lib/connectors/kafka/wire/errors.ts";
import { scramLogin } from "../../../../../lib/connectors/kafka/wire/login.ts";

/** The example of RFC 7677. */
const nonce = "rOprNGfwEbeRWgbNEkqO";
const nonces = nonce + "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const challenge = `r=${nonces},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`;
const signature = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

function talk(replies: string[], said: string[] = [], username = "user") {
  return scramLogin({
    mechanism: "SCRAM-SHA-256",
    username,
    password: "pencil",
  }, nonce)
    .talk((message) => Promise.resolve(replies[said.push(message) - 1]!));
}

Deno.test("scramLogin() proves the password", async () => {
  const said: string[] = [];
  await talk([challenge, signature], said);
  assertEquals(said, [
    `n,,n=user,r=${nonce}`,
    `c=biws,r=${nonces},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`,
  ]);
});

Deno.test("scramLogin() escapes the name, and gives no proof for a weak challenge", async () => {
  for (
    const weak of [
      "",
      challenge.replace("4096", "1"),
      challenge.replace("rO", ""),
    ]
  ) {
    const said: string[] = [];
    await assertRejects(
      () => talk([weak], said, "a,b=,"),
      WrongSetup,
      "challenge",
    );
    assertEquals(said, [`n,,n=a=2Cb=3D=2C,r=${nonce}`]);
  }
});

Deno.test("scramLogin() refuses a broker that does not know the password", async () => {
  await assertRejects(
    () => talk([challenge, "v=AAAA"]),
    WrongSetup,
    "must prove",
  );
});
