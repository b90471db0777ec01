/** `s3` against MinIO. An outage cuts the network. */
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { accept } from "../acceptance/accept.ts";
import { fileOf, linesOf, numberOf } from "../acceptance/rows.ts";
import type { Place } from "../acceptance/subject.ts";
import type { Trial } from "../acceptance/trial.ts";

async function placeOf(
  { name, stack }: Trial,
  server: MinioServer,
  options = {},
  port = server.port,
): Promise<Place> {
  await server.ask("PUT", name);
  const proxy = stack.use(new TcpProxy(port));
  return {
    options: { endpoint: proxy.url, bucket: name, ...server.keys, ...options },
    outage: proxy,
    login: { password: server.keys.secret_access_key },
  };
}

/** A source sees a loss only between a listing and a read. This front loses the keys with "lost" there. */
async function losingFront(
  { stack }: Trial,
  { port }: MinioServer,
): Promise<number> {
  const front = createServer(({ url: path, headers }, answer) => {
    if (path!.includes("/lost")) {
      return answer.writeHead(404).end("<Code>NoSuchKey</Code>");
    }
    request(
      { host: "127.0.0.1", port, path, headers, agent: false },
      (from) => from.pipe(answer.writeHead(from.statusCode!, from.headers)),
    ).on("error", () => answer.destroy()).end();
  });
  await new Promise<void>((done) => front.listen(0, "127.0.0.1", done));
  stack.defer(() => {
    front.closeAllConnections();
    return new Promise((done) => front.close(() => done()));
  });
  return (front.address() as AddressInfo).port;
}

accept({
  connector: "s3",
  missing: minioMissing,
  start: () => MinioServer.start(),
  source: {
    exempt: {
      "busy partition": "a bucket is one partition",
    },
    async open(trial, server) {
      let objects = 0;
      return {
        ...await placeOf(
          trial,
          server,
          { poll: "100ms" },
          await losingFront(trial, server),
        ),
        knowsTimes: true,
        lag: {
          unit: "bytes",
          figure: async () =>
            (await server.ask("GET", `${trial.name}?list-type=2`))
              .matchAll(/<Size>(\d+)</g)
              .reduce((sum, [, size]) => sum + Number(size), 0),
          resumes: () => new RegExp(`^after ${objects} whole objects$`),
        },
        lose: (rows) =>
          server.ask("PUT", `${trial.name}/lost${++objects}`, fileOf(rows)),
        put: (rows) =>
          server.ask(
            "PUT",
            `${trial.name}/part ${++objects} é.jsonl`,
            fileOf(rows),
          ),
      };
    },
  },
  files: {
    open: async (trial, server) => ({
      ...await placeOf(trial, server, { poll: "100ms", prefix: "env=test/in" }),
      put: (path, content) =>
        server.ask(
          "PUT",
          `${trial.name}/env=test/in/${encodeURI(path)}`,
          content,
        ),
    }),
  },
  sink: {
    exempt: { "unknown failure": "a bucket does not look at the rows" },

    open: async (trial, server) => ({
      ...await placeOf(trial, server),
      async read() {
        const listing = await server.ask("GET", `${trial.name}?list-type=2`);
        const objects = await Promise.all(
          listing.matchAll(/<Key>(.*?)<\/Key>/g).map(([, key]) =>
            server.ask("GET", `${trial.name}/${key}`)
          ),
        );
        // Objects have no order, so only the order inside each object is tested.
        return objects.map(linesOf).sort(([a], [b]) =>
          numberOf(a!) - numberOf(b!)
        ).flat();
      },
      repeats: "dropped",
      bad: { record: { payload: bytesOf("{") }, reason: /JSON/ },
    }),
  },
});
