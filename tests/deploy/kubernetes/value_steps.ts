/** Steps that try the values of the chart. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { once } from "node:events";
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { until } from "../../fixtures/time/until.ts";
import { hostOf } from "./cluster.ts";
import { sh, succeeds } from "./programs.ts";
import { podMsMax } from "./routers.ts";
import { secretUrl, type Site } from "./site.ts";
import { chain, throughout } from "./traffic.ts";

const slowly = { pollMs: 1_000, stallMs: podMsMax };

/** The files of a pipeline that writes `7 * factor` into a table, through a function with an import. */
function priced(id: string, factor: number, source: object): {
  [name: string]: string;
} {
  return {
    [`${id}.yaml`]: chain(id, {
      read: { connector: source },
      price: { function: { file: "price.ts" } },
      store: {
        connector: { postgres: { url: secretUrl, table: id, create: true } },
      },
    }),
    "price.ts": `import { times } from "./times.ts";
      export default () => ({ json: { cents: times(7) } });`,
    "times.ts": `export const times = (n: number) => n * ${factor};`,
  };
}

/**
 * An edit of the ConfigMap, also of an imported file alone, applies without a restart.
 * The first edit also removes a pipeline. The second brings it back, and no tick may be missing or repeated.
 */
export async function edit(site: Site): Promise<void> {
  const { routers, traffic: { server: { sql } } } = site;
  const pods = await routers.pods();
  const all = routers.values.pipelines as Record<string, string>;
  const { "ticks.yaml": _, ...others } = all;
  const upgrade = async (files: object, factor: number) => {
    const prices = priced("prices", factor, { generate: { rate: 5 } });
    await routers.upgrade({ pipelines: { ...files, ...prices } });
    const rows = () => sql`select from prices where cents = ${7 * factor}`;
    await until(async () => (await rows().catch(() => [])).length > 0, 500);
  };
  const ticks = () => sql`select from ticks where at > now() - interval '2 s'`;
  await site.expect("planned", async () => {
    await until(async () => (await ticks()).length > 0, 500);
    await upgrade(others, 100);
    await until(async () => (await ticks()).length === 0, 500);
    await upgrade(all, 3);
  });
  assertEquals(await routers.pods(), pods);
}

export async function rotatePassword(site: Site): Promise<void> {
  const { routers, traffic } = site;
  const pods = await routers.pods();
  await site.expect("planned", async () => {
    await traffic.server.sql`alter role app password 'second'`;
    await traffic.server.sql`select pg_terminate_backend(pid)
      from pg_stat_activity where usename = 'app'`;
    await routers.setSecret("db", traffic.secret("second"));
  });
  assertEquals(await routers.pods(), pods);
}

/** Callers need a token, and neither an upgrade nor rendered files replace the tokens. */
export async function tokens({ routers, traffic }: Site): Promise<void> {
  const read = () =>
    routers.kubectl(`get secret ${routers.name}-tokens -o jsonpath={.data}`);
  const drawn = await read();
  const as = (token: string, line: string) =>
    routers.exec(
      2,
      `env CONVEYOR_BEARER_TOKEN=${token} conveyor ${line} --router https://${routers.name}-clients:50051`,
    );
  const viewer = atob(JSON.parse(drawn).viewer);
  assert((await routers.exec(1, "conveyor status")).includes("orders"));
  assert((await as(viewer, "list")).includes("orders"));
  await assertRejects(() => as("", "list"), Error, "token");
  await assertRejects(() => as(viewer, "delete orders"), Error, "operator");

  await routers.upgrade();
  const rendered = await routers.helm("template -s templates/tokens.yaml");
  const replace = () => routers.kubectl("apply -f -", rendered);
  await assertRejects(replace, Error, "immutable");
  assertEquals(await read(), drawn);

  const dump = await routers.exec(1, `pg_dump -s ${traffic.secret().copy}`);
  assert(dump.includes("CREATE TABLE public.orders"));
}

/** A rollout stops at its first pod, and the next upgrade mends it. */
export async function lackSecret(site: Site): Promise<void> {
  const { routers } = site;
  const { secrets } = routers.values;
  const [first, second, third] = await routers.pods();
  await site.expect("planned", async () => {
    await routers.upgrade({ secrets: { files: ["db"] } });
    const reason = async () => {
      const { address, uid } = (await routers.pods())[2]!;
      const url = `https://${hostOf(address)}:9464/readyz`;
      const [answer] = await once(
        get(url, { rejectUnauthorized: false }),
        "response",
      );
      const body = await text(answer);
      return uid === third!.uid ? "" : body;
    };
    await until(
      () => reason().then((it) => /COPY_URL/.test(it), () => false),
      slowly,
    );
    await throughout(15_000, async () => {
      const pods = await routers.pods();
      assertEquals(pods.slice(0, 2), [first, second]);
      assert(!pods[2]!.isReady);
    });
    await routers.upgrade({ secrets });
    await routers.settled();
  });
}

/** The second run finds the cursor of the first in the volume. */
export async function once({ routers, traffic }: Site): Promise<void> {
  const { sql } = traffic.server;
  const { "nightly.yaml": pipeline, ...modules } = priced("nightly", 2, {
    generate: { count: 5, rate: 100 },
  });
  const files = { "pipeline.yaml": pipeline, ...modules };
  await routers.upgrade({ once: { load: { schedule: "* * * * *", files } } });
  const name = `${routers.name}-once-load`;
  await until(
    async () =>
      await routers.kubectl(
        `get cronjob ${name} -o jsonpath={.status.lastSuccessfulTime}`,
      ) !== "",
    slowly,
  );
  await routers.kubectl(`patch cronjob ${name} -p '{"spec":{"suspend":true}}'`);
  await routers.kubectl(`create job again --from=cronjob/${name}`);
  await routers.kubectl("wait --for=condition=Complete job/again --timeout=2m");
  await routers.upgrade({ once: {} });
  const rows = await sql`select cents::int from nightly`;
  assertEquals(rows.map(({ cents }) => cents), [14, 14, 14, 14, 14]);
}

/** With TLS and with the user's own tokens. Old and new routers cannot talk, so all pods restart together. */
export async function tls(site: Site): Promise<void> {
  const { routers } = site;
  const { name, namespace } = routers;
  const clients = `${name}-clients.${namespace}.svc`;
  await sh(`cd $(mktemp -d -p /run)
    new="openssl req -x509 -newkey rsa:2048 -nodes -days 30"
    $new -subj /CN=authority -keyout ca.key -out ca.crt
    $new -subj /CN=routers -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
      -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.${name}.${namespace}.svc,DNS:${clients}'
    kubectl -n ${namespace} create secret generic certificate --from-file={ca.crt,tls.crt,tls.key}`);
  const drawn = await routers.exec(
    1,
    "sh -e",
    `cd /tmp
    conveyor token create routers --role node --tokens-file tokens > node
    conveyor token create pods --role operator --tokens-file tokens > operator
    cat node operator tokens`,
  );
  const [node, operator, ...lines] = drawn.split(/(?<=\n)/);
  await routers.setSecret("mine", { node, operator, tokens: lines.join("") });
  await site.expect("outage", async () => {
    await routers.upgrade({
      tls: { secret: "certificate" },
      tokens: { secret: "mine" },
    });
    await routers.kubectl(`delete pods -l app=${name}`);
    await routers.settled();
  });
  assertEquals((await routers.members()).length, 3);
  const list = (scheme: string) =>
    succeeds(
      `kubectl -n ${namespace} exec ${name}-2 -- env -u CONVEYOR_TLS_SERVER_NAME conveyor list --router ${scheme}://${clients}:50051`,
    );
  assertEquals([await list("https"), await list("http")], [true, false]);
}
