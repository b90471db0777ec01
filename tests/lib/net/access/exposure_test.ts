import { assertEquals } from "@std/assert";
import {
  exposureWarning,
  loopbackAdvice,
} from "../../../../lib/net/access/exposure.ts";

const bare = { hasTls: false, tokens: "none" } as const;

Deno.test("exposureWarning() says nothing on loopback, or with TLS and tokens", () => {
  for (const grpc of ["127.0.0.2:1", "localhost:1", "[::1]:1", "unix:/a"]) {
    assertEquals(exposureWarning({ grpc }, bare), undefined);
  }
  const guarded = { hasTls: true, tokens: "required" } as const;
  assertEquals(exposureWarning({ grpc: "[::]:1" }, guarded), undefined);
});

Deno.test("exposureWarning() names the open addresses and the missing flags", () => {
  const grpc = "127.0.0.1:1";
  assertEquals(
    exposureWarning({ grpc, raft: "0.0.0.0:2" }, bare),
    "Listening beyond loopback without TLS and tokens (0.0.0.0:2): add --tls-cert (with --tls-key) and --tokens-file",
  );
  assertEquals(
    exposureWarning({ grpc, http: "[::]:3" }, { ...bare, tokens: "optional" }),
    "Listening beyond loopback without tokens ([::]:3): add --tokens required",
  );
});

Deno.test("loopbackAdvice() names each open address, and keeps its port", () => {
  assertEquals(
    loopbackAdvice({ grpc: "0.0.0.0:1", raft: "unix:/a", http: "[::]:3" }),
    ". To serve only this machine, set --listen-addr 127.0.0.1:1 --http-addr 127.0.0.1:3",
  );
});
