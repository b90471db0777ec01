/**
 * Goal: the default addresses take both families if they can, and IPv4 if they cannot. Method: routers with their
 * default ports, each in a network namespace of its own. Without the right to make one, the tests are ignored.
 */
import { fileURLToPath } from "node:url";
import { assertEquals } from "@std/assert";
import { inFolder } from "../../fixtures/process/in_folder.ts";

const server = fileURLToPath(new URL("../../../server.ts", import.meta.url));

async function inNamespace(script: string, cwd?: string): Promise<string> {
  const { stdout } = await new Deno.Command("unshare", {
    args: ["-rn", "bash", "-c", `ip link set lo up && ${script}`],
    env: { NO_COLOR: "1" },
    ...cwd && { cwd },
  }).output();
  return new TextDecoder().decode(stdout);
}

const ignore = await inNamespace("echo yes").catch(() => "") !== "yes\n";

const pipeline = `id: a
enabled: true
stages:
  - { id: hooks, connector: { http: { listen: "0.0.0.0:8080" } } }
  - { id: spans, connector: { otlp: { listen: "0.0.0.0:4317" } } }
  - { id: out, connector: log }
edges: [hooks -> out, spans -> out]
`;

/** Starts a router after `setup`. Resolves with its reported addresses, and the ports that take connections. */
async function observed(
  setup: string,
  net: string,
  flags: string,
): Promise<string[]> {
  let output = "";
  await inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a.yaml`, pipeline);
    output = await inNamespace(
      `${setup}
      ${Deno.execPath()} run -q --allow-net${net} -RWES ${server} a.yaml \\
        --connector-hosts 0.0.0.0:8080,0.0.0.0:4317 ${flags} 2> log &
      until grep -q grpc= log; do kill -0 $! || { cat log; exit; }; sleep 0.05; done
      grep -o 'grpc=.*' log
      for host in 127.0.0.1 ::1; do
        open=$host
        for port in 50051 50052 9464 8080 4317; do
          (: > /dev/tcp/$host/$port) 2> /dev/null && open+=" $port"
        done
        echo $open
      done
      kill -9 $!; wait 2> /dev/null`,
      folder,
    );
  });
  return output.trim().split("\n");
}

const withRaft = "--advertise-addr 127.0.0.1:50052";
const waived = `${withRaft} --tokens disabled --tls disabled`;
const all = "50051 50052 9464 8080 4317";
const released = [
  "grpc=0.0.0.0:50051 raft=0.0.0.0:50052 http=0.0.0.0:9464",
  `127.0.0.1 ${all}`,
];

Deno.test(
  "the default addresses and sources on 0.0.0.0 take IPv6 too, and are reported as before",
  { ignore },
  async () => {
    assertEquals(await observed(":", "", waived), [
      ...released,
      `::1 ${all}`,
    ]);
  },
);

Deno.test(
  "the default addresses keep IPv4 if an IPv6 socket would not take it, or is not permitted",
  { ignore },
  async () => {
    const apart = "echo 1 > /proc/sys/net/ipv6/bindv6only";
    assertEquals(await observed(apart, "", waived), [...released, "::1"]);
    const net = `=${
      all.replace(/\d+/g, "0.0.0.0:$&").replaceAll(" ", ",")
    },127.0.0.1`;
    assertEquals(await observed(":", net, waived), [...released, "::1"]);
  },
);

Deno.test(
  "without tokens, the default addresses take both loopback addresses",
  { ignore },
  async () => {
    assertEquals(await observed(":", "", withRaft), [
      "grpc=127.0.0.1:50051 raft=127.0.0.1:50052 http=127.0.0.1:9464",
      `127.0.0.1 ${all}`,
      `::1 ${all}`,
    ]);
  },
);

Deno.test(
  "an address that the user wrote means only itself, also without its port",
  {
    ignore,
  },
  async () => {
    const flags = "--listen-addr 127.0.0.1 --http-addr 127.0.0.1:9464";
    assertEquals(await observed(":", "", flags), [
      "grpc=127.0.0.1:50051 http=127.0.0.1:9464",
      "127.0.0.1 50051 9464 8080 4317",
      "::1 8080 4317",
    ]);
  },
);
