/** Where a router listens, and what it refuses. Nothing here opens a port. */
import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import { resolveRouterOptions } from "../../../../../lib/router/router_options.ts";

const text = (name: string): string =>
  Deno.readTextFileSync(
    new URL(`../../../../fixtures/net/tls/${name}`, import.meta.url),
  );
const tls = { cert: text("server.pem"), key: text("server.key") };
const tokens = { tokens: "", nodeToken: "node" };
const closed = { access: tokens, grpc: { tls } };
const waived = { access: { tokensDisabled: true, tlsDisabled: true } };
const byCertificate = { grpc: { tls: { ...tls, clientCa: text("ca.pem") } } };

function hostsOf(options: object): string {
  const { grpcAddr, raftAddr, httpAddr } = resolveRouterOptions(options);
  return [grpcAddr, raftAddr, httpAddr].join(" ").replace(/:\d+\b(?!])/g, "");
}

Deno.test("a router listens on loopback, unless it knows its callers or has both waivers", () => {
  for (
    const settings of [
      {},
      { grpc: { tls } },
      { access: { nodeToken: "node" } },
      { access: { tokensDisabled: true } },
      { access: { tlsDisabled: true } },
    ]
  ) assertEquals(hostsOf({ settings }), "127.0.0.1 127.0.0.1 127.0.0.1");
  for (
    const settings of [
      closed,
      waived,
      byCertificate,
      { access: { ...tokens, tlsDisabled: true } },
      { access: { tokensDisabled: true }, grpc: { tls } },
    ]
  ) assertEquals(hostsOf({ settings }), "0.0.0.0 0.0.0.0 0.0.0.0");
});

Deno.test("each address beyond loopback is refused with what it lacks", () => {
  const both = "--tokens disabled --tls disabled";
  for (
    const [options, field, waivers] of [
      [{ grpcAddr: "0.0.0.0:1" }, "grpcAddr", both],
      [{ grpcAddr: "127.example:1" }, "grpcAddr", both],
      [{ raftAddr: "[::]:1" }, "raftAddr", both],
      [
        { advertiseAddr: "a:1", raftAddr: "127.0.0.1:1" },
        "advertiseAddr",
        both,
      ],
      [{ peers: { 1: "a:1", 2: "b:1" } }, "advertiseAddr", both],
      [{ httpAddr: "0.0.0.0:1" }, "httpAddr", both],
      [
        {
          grpcAddr: "127.0.0.1:1",
          httpAddr: "0.0.0.0:2",
          settings: { access: tokens },
        },
        "httpAddr",
        "--tls disabled",
      ],
      [
        { grpcAddr: "a:1", settings: { grpc: { tls } } },
        "grpcAddr",
        "--tokens disabled",
      ],
      [{ settings: { access: tokens } }, "grpcAddr", "--tls disabled"],
    ] as const
  ) {
    const { details, message } = assertThrows(
      () => resolveRouterOptions(options),
      ConveyorError,
    );
    assertEquals(details[0]?.field, field);
    assertStringIncludes(message, '"conveyor access init"');
    assertStringIncludes(message, `set ${waivers} instead`);
  }
});

Deno.test("/metrics needs a token if other calls need a credential", () => {
  const isOpen = (settings: object, grpcAddr = "0.0.0.0:1") =>
    resolveRouterOptions({ grpcAddr, settings }).access.metricsRefusal(
      undefined,
    ) === undefined;
  assertEquals([closed, byCertificate].map((each) => isOpen(each)), [
    false,
    false,
  ]);
  assertEquals([
    isOpen(waived),
    isOpen(byCertificate, "127.0.0.1:1"),
    isOpen({ ...byCertificate, access: { requiredForMetrics: false } }),
    isOpen({ ...closed, access: { ...tokens, required: false } }),
    isOpen({ ...closed, access: { ...tokens, requiredForMetrics: false } }),
  ], Array(5).fill(true));
});
