/** `logbook` against a server in this process. An outage cuts the network. */
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { accept } from "../acceptance/accept.ts";
import type { Trial } from "../acceptance/trial.ts";
import { Logbook } from "../examples/logbook_server.ts";

function placeOf({ name, stack }: Trial) {
  const logbook = stack.use(new Logbook(name));
  const outage = stack.use(new TcpProxy(logbook.port));
  return { logbook, options: { url: outage.url, name }, outage };
}

accept({
  connector: "logbook",
  source: {
    exempt: {
      "unreadable input": "the source does not read the payloads",
      "busy partition": "a logbook is one partition",
    },
    open(trial) {
      const { logbook, ...place } = placeOf(trial);
      return {
        ...place,
        put: (rows) => Promise.resolve(logbook.append(rows)),
        lose: (rows) => Promise.resolve(logbook.deleted = logbook.append(rows)),
        lag: {
          unit: "entries",
          figure: () => Promise.resolve(logbook.entries.length),
          resumes: (rows) => new RegExp(`^after entry ${rows}$`),
        },
      };
    },
  },
  sink: {
    exempt: { "unknown failure": "the server refuses no entry" },
    open(trial) {
      const { logbook, ...place } = placeOf(trial);
      return {
        ...place,
        read: () => logbook.entries,
        repeats: "kept",
        bad: { record: { payload: Uint8Array.of(0xff) }, reason: /encode/ },
      };
    },
  },
});
