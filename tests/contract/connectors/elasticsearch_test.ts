/** `elasticsearch` against OpenSearch. An outage cuts the network, because the node restarts slowly. */
import { Buffer } from "node:buffer";
import {
  OpenSearch,
  openSearchMissing,
} from "../../fixtures/servers/opensearch.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { accept } from "../acceptance/accept.ts";
import { openSearchCopies } from "../mirrors/opensearch.ts";
import { mirrorSources } from "../mirrors/sources.ts";

const password = "lovelace";
const properties = {
  n: { type: "long" },
  amount: { type: "double" },
  text: { type: "text" },
};

accept({
  connector: "elasticsearch",
  missing: openSearchMissing,
  start: () => OpenSearch.start(),
  sink: {
    async open({ name, stack }, server) {
      await server.ask("PUT", name, { mappings: { properties } });
      const proxy = stack.use(new TcpProxy(server.port));
      // With a line end in a document, the server refuses the whole request.
      proxy.tamper = (bytes) => {
        const at = Buffer.from(bytes).indexOf("damage me");
        if (at >= 0) bytes[at] = 10;
      };
      return {
        options: { url: proxy.url, index: name },
        outage: proxy,
        login: { password, options: { username: "ada", password } },
        async read() {
          await server.ask("POST", `${name}/_refresh`);
          const hits = await server.ask(
            "GET",
            `${name}/_search?size=10000&sort=_seq_no`,
          );
          // JSON.parse would round the numbers.
          return Array.from(
            hits.matchAll(/"_source":(.*?),"sort":/gs),
            ([, row]) => row!,
          );
        },
        repeats: "dropped",
        bad: {
          record: { payload: bytesOf('{"n":"x"}') },
          reason: /mapper_parsing_exception/,
        },
        unexplained: { row: '{"text":"damage me"}', reason: /answered 400/ },
      };
    },
  },
  mirror: {
    from: mirrorSources,
    open({ stack }, server) {
      const outage = stack.use(new TcpProxy(server.port));
      const options = { url: outage.url };
      return { ...openSearchCopies(server), options, outage };
    },
  },
});
