/** `http` with the client and the server of the runtime. An outage cuts the network. */
import { pause } from "../../../lib/base/pause.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { accept } from "../acceptance/accept.ts";
import { endlessRow, slowRow } from "../acceptance/fault_situations.ts";
import {
  chunksOf,
  fileOf,
  linesOf,
  numberOf,
  rowOf,
} from "../acceptance/rows.ts";
import type { FaultyTarget } from "../acceptance/subject.ts";
import type { Trial } from "../acceptance/trial.ts";

const password = "lovelace";
const authorization = `Bearer ${password}`;

function targetOf(
  { name, stack }: Trial,
  format: "raw" | "jsonl",
): FaultyTarget {
  const rows: string[] = [];
  const keys: string[] = [];
  let failures = 0;
  let isLockedOut = false;
  const server = stack.use(
    Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        const body = await request.text();
        if (isLockedOut) return new Response("", { status: 401 });
        if (failures > 0) {
          return new Response("", { status: [500, 403, 404][failures-- % 3]! });
        }
        if (body.includes(endlessRow)) return new Response("", { status: 504 });
        const slowRows = body.split(slowRow).length - 1;
        if (slowRows > 0) await pause(50 * slowRows);
        if (body.includes(rowOf(-13))) {
          return new Response("unlucky number", {
            status: 422,
          });
        }
        if (body.includes(rowOf(-7))) {
          return new Response("firewall", { status: 403 });
        }
        for (
          const [at, row] of (format === "raw" ? [body] : linesOf(body))
            .entries()
        ) {
          rows.push(row);
          keys.push(`${request.headers.get("idempotency-key")} ${at}`);
        }
        return new Response();
      },
    ),
  );
  const proxy = stack.use(new TcpProxy(server.addr.port));
  return {
    options: { url: `${proxy.url}/${name}`, format },
    outage: proxy,
    login: { password, options: { headers: { authorization } } },
    read: () => rows,
    repeats: "kept",
    keys: () => keys,
    bad: { record: { payload: bytesOf(rowOf(-13)) }, reason: /unlucky number/ },
    unexplained: { row: rowOf(-7), reason: /403: firewall/ },
    failNext: (writes) => failures = writes,
    lockOut: {
      kill: () => void (isLockedOut = true),
      restart: () => void (isLockedOut = false),
    },
  };
}

accept({
  connector: "http",
  source: {
    exempt: {
      "lag": "the senders keep their backlog",
      "gap": "a sender repeats what was not acknowledged",
      "unreadable input": "the sender gets 400",
      "resume at any cursor": "a port has no cursor",
      "outage": "the source is the server",
      "busy partition": "a port has no partitions",
    },
    open(trial) {
      const listen = `127.0.0.1:${freePort()}`;
      const post = async (rows: readonly string[]): Promise<boolean> => {
        const response = await fetch(`http://${listen}/${trial.name}`, {
          method: "POST",
          headers: {
            authorization,
            "idempotency-key": `${numberOf(rows[0]!)}`,
          },
          body: fileOf(rows),
        });
        await response.text();
        return response.ok;
      };
      return {
        options: { listen, path: `/${trial.name}`, format: "jsonl" },
        login: { password, options: { token: password } },
        listens: true,
        async put(rows) {
          for (const chunk of chunksOf(rows, 500)) {
            await trial.until(() => post(chunk).catch(() => false));
          }
        },
      };
    },
  },
  sink: { open: (trial) => targetOf(trial, "raw") },
  faults: { open: (trial) => targetOf(trial, "raw") },
});

accept({
  connector: "http",
  variant: "in batches",
  sink: { open: (trial) => targetOf(trial, "jsonl") },
  faults: { open: (trial) => targetOf(trial, "jsonl") },
});
