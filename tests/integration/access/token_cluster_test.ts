/**
 * Goal: a running cluster changes over to tokens as the manual says, and then routers, a joining
 * router, sidecars, services and `ctl` all work with them. Method: `server.ts` and the sidecar in
 * their own processes. No leak checks: grpc-js may still be dialling a node that is gone.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  line,
  numberOf,
  numbers,
} from "../../fixtures/routers/router_setup.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "a cluster changes over to tokens router by router, and all its parts work with them",
  unchecked,
  () =>
    inFolder(async (folder) => {
      await using stack = new AsyncDisposableStack();
      const tokensFile = ["--tokens-file", `${folder}/tokens`];
      const tokens: Record<string, string> = {};
      for (const role of ["node", "source", "service", "viewer", "operator"]) {
        const made = await ctl([
          "token",
          "create",
          `my-${role}`,
          "--role",
          role,
          ...tokensFile,
        ]);
        tokens[role] = made.stdout;
      }
      const as = (role: string) => ({ bearerToken: tokens[role]!.trim() });
      await Deno.writeTextFile(`${folder}/node`, tokens.node!);
      const nodeToken = ["--node-token-file", `${folder}/node`];
      const guarded = [...tokensFile, ...nodeToken];

      const addresses = freePorts(8).map((port) => `127.0.0.1:${port}`);
      const urls = addresses.slice(0, 3).map((address) => `http://${address}`);
      const peers = [
        "--peers",
        [1, 2, 3].map((id) => `${id}=${addresses[id + 3]}`).join(),
      ];
      const start = (at: number, ...flags: string[]) =>
        stack.use(
          new ServerProcess([
            ...["--node-id", `${at + 1}`, "--data-dir", `${folder}/${at}`],
            ...[
              "--listen-addr",
              addresses[at]!,
              "--raft-addr",
              addresses[at + 4]!,
            ],
            ...["--http-addr", "127.0.0.1:0", ...flags],
          ]),
        );
      const routers = [0, 1, 2].map((at) => start(at, ...peers));
      await Promise.all(routers.map((router) => router.url()));
      const stored = new Set<number>();
      const store = await serveSink(
        (record) => void stored.add(numberOf(record)),
        {
          address: "127.0.0.1:0",
          signals: false,
          register: {
            router: urls,
            service: { serviceId: "store-1", name: "store" },
            connect: as("service"),
          },
        },
      );
      stack.use(store);
      await using admin = await AdminClient.connect(urls, as("operator"));
      await admin.createPipeline(line("store"));
      let next = 1;
      const push = async (connecting: Promise<SourceClient>): Promise<void> => {
        await using source = await connecting;
        await source.push(numbers(10, next));
        next += 10;
        assertEquals((await source.resumePositions()).get(0), BigInt(next));
        assertEquals(stored.size, next - 1);
      };

      for (const mode of ["optional", "required"]) {
        for (const at of [0, 1, 2]) {
          routers[at]!.signal("SIGTERM");
          await routers[at]!.ended();
          routers[at] = start(at, ...peers, ...guarded, "--tokens", mode);
          const options = mode === "optional" ? {} : as("source");
          await push(
            SourceClient.connect(await routers[at].url(), "numbers", options),
          );
          if (mode === "optional") {
            await routers[at].line("served without its role");
          }
        }
      }
      const joined = start(3, ...guarded, "--join", addresses[1]!);
      await push(
        SourceClient.connect(await joined.url(), "numbers", as("source")),
      );

      // The dashboard asks the other routers with the node token.
      const origin = `http://${
        /http=(\S+)/.exec(await joined.line("grpc="))![1]
      }`;
      const authorization = `Bearer ${as("operator").bearerToken}`;
      const login = await fetch(`${origin}/api/login`, {
        method: "POST",
        headers: { origin, authorization },
      });
      const cookie = login.headers.get("set-cookie")!.split(";")[0]!;
      const letters = await fetch(`${origin}/api/letters`, {
        headers: { cookie },
      });
      assertEquals(letters.status, 200, await letters.text());

      const pod = (id: string, services: string, ...flags: string[]) =>
        stack.use(
          new ServerProcess(["--listen-host", "127.0.0.1", ...flags], {
            script: "lib/cli/sidecar_main.ts",
            env: {
              SIDECAR_ID: id,
              GRPC_PORT: "0",
              CLUSTER_ENDPOINT: urls.join(),
              LOCAL_SERVICES: services,
            },
          }),
        );
      // The second sidecar knows no token at first. The records wait until it does.
      const late = `${folder}/late`;
      await Deno.writeTextFile(late, "");
      const second = pod(
        "second",
        `store=sink@http://${store.address}`,
        ...nodeToken,
        "--tokens-file",
        late,
      );
      await second.url();
      const first = pod("first", "numbers=source", ...guarded);
      const pushed = push(
        SourceClient.connectToSidecar(
          await first.url(),
          "numbers",
          as("source"),
        ),
      );
      await first.line("its token is not in the tokens file");
      await Deno.copyFile(`${folder}/tokens`, late);
      await pushed;

      const run = (role: string, ...args: string[]) =>
        ctl(args, {
          env: {
            CONVEYOR_ROUTER: urls.join(),
            CONVEYOR_BEARER_TOKEN: as(role).bearerToken,
          },
        });
      for (
        const args of [
          "status",
          "letters",
          "nodes",
          "services",
          "offsets numbers",
          `trace numbers ${next - 1}`,
        ]
      ) {
        const { code, stderr } = await run("viewer", ...args.split(" "));
        assertEquals(code, 0, stderr);
      }
      for (
        const args of [
          "offsets skip numbers",
          "disable line --drain",
          "nodes remove 4",
        ]
      ) {
        const { code, stderr } = await run("operator", ...args.split(" "));
        assertEquals(code, 0, stderr);
      }
      const lines = [...routers, joined, first].flatMap(({ lines }) => lines);
      assertEquals(lines.filter((line) => line.includes("Call refused")), []);
      const refused = await run("viewer", "delete", "line");
      assertEquals(refused.code, 77);
      assertStringIncludes(
        refused.stderr,
        'needs the role operator, but "my-viewer" has the role viewer',
      );
      await pod("stranger", "numbers=source").line("check --node-token-file");
      await store.close();
    }),
);
