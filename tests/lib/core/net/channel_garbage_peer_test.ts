/**
 * Goal: if a peer is not a gRPC server, `connect` or the first call fails in time with an error that says
 * so. Method: TCP servers that send arbitrary bytes. No leak checks: grpc-js may still be dialling an
 * address that it could not reach.
 */
import { assert, assertEquals } from "@std/assert";
import { TransformClient } from "../../../../clients/transform_client.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { ipv6Missing } from "../../../fixtures/net/ipv6.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { Channel } from "../../../../lib/core/net/channel.ts";
import { grpc } from "../../../../lib/core/net/runtime/grpc.ts";
import { healthService } from "../../../../proto/services.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };
const timeoutMs = 300;
const random = seededRandom(7);
const settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
const goaway = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/** The first bytes of each peer, and the expected error of the client. */
const peers: readonly {
  readonly name: string;
  readonly says: Uint8Array<ArrayBuffer> | "goodbye";
  readonly error: RegExp;
  readonly code?: Code;
}[] = [
  { name: "nothing", says: Uint8Array.of(), error: /no connection within/ },
  { name: "goodbye", says: "goodbye", error: /no connection within/ },
  {
    name: "HTTP/1.1",
    says: new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n\r\n"),
    error:
      /no connection within 300 ms: (Protocol error|The peer does not speak HTTP\/2)$/,
  },
  {
    name: "random bytes",
    says: Uint8Array.from({ length: 5_000 }, () => random() * 256),
    error: /no connection within/,
  },
  {
    name: "only settings",
    says: Uint8Array.from(settings),
    error: /Deadline exceeded/,
    code: Code.DeadlineExceeded,
  },
  {
    name: "settings and GOAWAY",
    says: Uint8Array.from([...settings, ...goaway]),
    error: /connection|GOAWAY/i,
  },
];

/** Sends `says` on every connection. */
function serve(says: Uint8Array<ArrayBuffer> | "goodbye"): {
  readonly port: number;
  close(): void;
} {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const open: Deno.Conn[] = [];
  (async () => {
    for await (const connection of listener) {
      if (says === "goodbye") connection.close();
      else {
        open.push(connection);
        connection.write(says).catch(() => {});
      }
    }
  })();
  const { port } = listener.addr as Deno.NetAddr;
  return {
    port,
    close: () => {
      listener.close();
      for (const connection of open) connection.close();
    },
  };
}

/**
 * Keeps the deadline of `connect` from passing during the first dial. On a busy machine, it would pass before
 * the client has read the peer's bytes.
 */
function deadlineAfterDial(): Disposable {
  const { prototype } = grpc.Channel;
  const watch = prototype.watchConnectivityState;
  prototype.watchConnectivityState = function (state, deadline, onChange) {
    const hasFailed = state === grpc.connectivityState.TRANSIENT_FAILURE;
    watch.call(this, state, hasFailed ? deadline : Infinity, onChange);
  };
  return { [Symbol.dispose]: () => prototype.watchConnectivityState = watch };
}

/** The call gets a short timeout only if `expected` is that timeout. */
async function errorOf(url: string, expected?: Code): Promise<ConveyorError> {
  try {
    await using client = await TransformClient.connect(url, "t", {
      connectTimeoutMs: timeoutMs,
      ...expected === Code.DeadlineExceeded && { timeoutMs },
    });
    await client.getCapabilities();
  } catch (error) {
    assert(error instanceof ConveyorError, String(error));
    return error;
  }
  throw new Error("nobody answers there");
}

for (const { name, says, error, code = Code.Unavailable } of peers) {
  Deno.test(
    `a peer that sends ${name} is reported as no service`,
    unchecked,
    async () => {
      using _ = says.length > 0 ? deadlineAfterDial() : undefined;
      const peer = serve(says);
      try {
        const [plain, tls] = await Promise.all([
          errorOf(`http://127.0.0.1:${peer.port}`, code),
          errorOf(`https://localhost:${peer.port}`),
        ]);
        assertEquals(Code[plain.code], Code[code], plain.message);
        assert(error.test(plain.message), plain.message);
        assertEquals(Code[tls.code], "Unavailable", tls.message);
        const reason = says === "goodbye" || says.length === 0
          ? "no connection within 300 ms"
          : "TLS failed: the server answered in plaintext";
        assert(tls.message.includes(reason), tls.message);
        assert(!/Resolution note|Z\)/.test(tls.message), tls.message);
      } finally {
        peer.close();
      }
    },
  );
}

Deno.test(
  "a call that fails in TLS has the kind of that failure",
  unchecked,
  async () => {
    using _ = deadlineAfterDial();
    const peer = serve(
      new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n\r\n"),
    );
    try {
      const url = `https://localhost:${peer.port}`;
      const channel = await Channel.open(url);
      const ofCall = await channel.unary(healthService.methods.check, {})
        .catch((error) => error);
      await channel.close();
      assertEquals(
        [ofCall, await errorOf(url)].map(({ problem }) => problem?.kind),
        ["plaintext", "plaintext"],
      );
    } finally {
      peer.close();
    }
  },
);

Deno.test(
  "connect() names the invalid part of an address",
  unchecked,
  async () => {
    const reasons = {
      "http://127.0.0.1:1":
        /within 300 ms: connect ECONNREFUSED 127\.0\.0\.1:1$/,
      "unix:/nonexistent/x.sock":
        /within 300 ms: connect ENOENT \/nonexistent\/x\.sock$/,
      "http://no-such-host.invalid:1":
        /within 300 ms(: Name resolution failed.*)?$/,
    };
    for (const [url, reason] of Object.entries(reasons)) {
      // A name server may be silent, so that error needs no reason.
      using _ = url.includes(".invalid") ? undefined : deadlineAfterDial();
      const { message } = await errorOf(url);
      assert(reason.test(message), message);
    }
  },
);

testOrSkip(
  ipv6Missing,
  "connect() names an IPv6 address that refuses it",
  async () => {
    using _ = deadlineAfterDial();
    const { message } = await errorOf("http://[::1]:1");
    assert(
      message.endsWith("within 300 ms: connect ECONNREFUSED ::1:1"),
      message,
    );
  },
  unchecked,
);
