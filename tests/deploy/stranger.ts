// deno-lint-ignore-file no-console -- a test reads its output
/**
 * Calls each method and each route at the addresses in its arguments, without a credential. It prints the calls
 * that get an answer, as a list for each address. `closed_test.ts` runs it in a network of its own.
 */
import { once } from "node:events";
import { connect } from "node:http2";
import { pageFiles } from "../../lib/router/dashboard/page_files.ts";
import { routeNames } from "../../lib/router/dashboard/route_names.ts";
import * as services from "../../proto/services.ts";

const methods = Object.values(services).flat().flatMap((service) =>
  Object.values(service.methods ?? {})
)
  .map(({ path }) => path);
const routes = [
  ...Object.keys(routeNames),
  ...Object.keys(pageFiles).map((path) => `GET ${path}`),
  "GET /login",
  "GET /unknown",
  "POST /healthz",
  "GET /metrics",
  "GET /healthz",
  "GET /readyz",
];
/** PermissionDenied, Unimplemented and Unauthenticated. */
const refusals = ["7", "12", "16"];

/** Only 401 is a refusal. A gRPC port answers each route with 415. */
async function answeredRoutes(origin: string): Promise<string[]> {
  const answered = await Array.fromAsync(routes, async (route) => {
    const [method, path] = route.split(" ");
    const response = await fetch(origin + path, { method })
      .catch(() => undefined);
    await response?.body?.cancel();
    const isRefused = !response || [401, 415].includes(response.status);
    return isRefused ? [] : [`${origin.split(":")[0]} ${route}`];
  });
  return answered.flat();
}

/** False as soon as a message arrives, because a stream can go on for ever. */
function isRefusal(call): Promise<boolean> {
  return new Promise((resolve) => {
    const onHeaders = ({ ":status": http = 200, "grpc-status": status }) => {
      // The HTTP port speaks HTTP/2 too.
      if (http !== 200) resolve(http === 401);
      if (status !== undefined) resolve(refusals.includes(status));
    };
    call.on("response", onHeaders).on("trailers", onHeaders);
    call.on("response", () => call.on("data", () => resolve(false)));
  });
}

async function answeredMethods(url: string): Promise<string[]> {
  const session = connect(url, { rejectUnauthorized: false });
  session.on("error", () => {});
  const isGrpc = await Promise.race([
    once(session, "remoteSettings").then(() => true, () => false),
    once(session, "close").then(() => false, () => false),
  ]);
  const answered = await Array.fromAsync(
    isGrpc ? methods : [],
    async (path) => {
      const call = session.request({
        ":method": "POST",
        ":path": path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      call.on("error", () => {}).end(new Uint8Array(5));
      const isRefused = await isRefusal(call);
      call.close();
      return isRefused ? [] : [`${url.split(":")[0]} ${path}`];
    },
  );
  session.destroy();
  return answered.flat();
}

const answers = await Array.fromAsync(Deno.args, async (address) => [address, [
  ...await answeredRoutes(`http://${address}`),
  ...await answeredRoutes(`https://${address}`),
  ...await answeredMethods(`http://${address}`),
  ...await answeredMethods(`https://${address}`),
]]);
console.log(JSON.stringify(Object.fromEntries(answers)));
