/** The folders of `conveyor access init`, and whom their certificates convince. */
import { X509Certificate } from "node:crypto";
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { execFileSync } from "node:child_process";
import {
  hostsOf,
  issued,
  newAuthority,
} from "../../../../../lib/cli/commands/access/certificates.ts";
import {
  createFolders,
  renewFolders,
} from "../../../../../lib/cli/commands/access/folders.ts";
import { OperatorFolder } from "../../../../../lib/cli/operator_folder.ts";
import { tokenLine } from "../../../../../lib/core/net/access/tokens_file.ts";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { RpcServer } from "../../../../../lib/core/net/rpc/server.ts";
import { wantedServer } from "../../../../../lib/core/net/tls/server_names.ts";
import { ctl } from "../../../../fixtures/process/ctl.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

function textsIn(directory: string): Record<string, string> {
  return Object.fromEntries(
    [...Deno.readDirSync(directory)].filter((each) => each.isDirectory).flatMap(
      ({ name: role }) =>
        [...Deno.readDirSync(`${directory}/${role}`)].map(({ name }) => [
          `${role}/${name}`,
          Deno.readTextFileSync(`${directory}/${role}/${name}`),
        ]),
    ),
  );
}

Deno.test("each role gets private files, and only the operator the authority's key", () =>
  inFolder(async (folder) => {
    const directory = `${folder}/access`;
    await createFolders(directory, []);
    const texts = textsIn(directory);
    const own = ["ca.pem", "cert.pem", "key.pem", "token"];
    assertEquals(Object.keys(texts).sort(), [
      ...["ca-key.pem", ...own].map((name) => `operator/${name}`),
      ...[...own, "tokens"].map((name) => `routers/${name}`),
      ...own.map((name) => `services/${name}`),
      ...[...own, "tokens"].map((name) => `sidecars/${name}`),
    ]);
    for (
      const name of Deno.build.os === "windows"
        ? []
        : [...Object.keys(texts), "routers"]
    ) {
      assertEquals(
        Deno.statSync(`${directory}/${name}`).mode! & 0o077,
        0,
        name,
      );
    }
    await assertRejects(
      () => createFolders(directory, []),
      Error,
      '"conveyor access renew"',
    );
    assertEquals(textsIn(directory), texts);
  }));

Deno.test("a renewal changes only certificates and their keys, and keeps the hosts", () =>
  inFolder(async (folder) => {
    const directory = `${folder}/access`;
    await createFolders(directory, ["a.example", "fd00::7"]);
    const before = textsIn(directory);
    await renewFolders(directory, ["10.0.0.1", "a.example"]);
    const after = textsIn(directory);
    for (const name in before) {
      assertEquals(
        after[name] !== before[name],
        /\/(cert|key)\.pem/.test(name),
        name,
      );
    }
    assertEquals(hostsOf(after["routers/cert.pem"]).slice(4), [
      "a.example",
      "fd00::7",
      "10.0.0.1",
    ]);
    assertEquals(hostsOf(after["sidecars/cert.pem"]).length, 4);
    const { publicKey } = new X509Certificate(before["routers/ca.pem"]);
    assert(new X509Certificate(after["routers/cert.pem"]).verify(publicKey));
    await assertRejects(
      () => renewFolders(`${directory}/routers`, []),
      Error,
      'where "conveyor access init" has run',
    );
    const { code, stderr } = await ctl([
      "access",
      "renew",
      "--access-dir",
      directory,
      "--host",
      "a:50051",
    ]);
    assertEquals(code, 64);
    assertStringIncludes(stderr, '"--host": must list names');
  }));

Deno.test("a renewal adds the folder of the services once, and overwrites no other files", () =>
  inFolder(async (folder) => {
    const directory = `${folder}/access`, services = `${directory}/services`;
    await createFolders(directory, []);
    Deno.removeSync(services, { recursive: true });
    Deno.mkdirSync(services);
    Deno.writeTextFileSync(`${services}/key.pem`, "mine");
    const before = textsIn(directory);
    await assertRejects(() => renewFolders(directory, []), Error, "Rename it");
    assertEquals(textsIn(directory), before);
    Deno.renameSync(services, `${directory}/mine`);
    await renewFolders(directory, []);
    await renewFolders(directory, []);
    const after = textsIn(directory);
    const line = tokenLine(after["services/token"].trim(), {
      role: "service",
      name: "services",
    });
    for (const name of ["routers/tokens", "sidecars/tokens"]) {
      assertEquals(after[name], before[name] + line);
    }
    assertEquals(hostsOf(after["services/cert.pem"]), ["conveyor-service"]);
  }));

Deno.test("the routers' certificate is short enough for Safari, also after a renewal", () =>
  inFolder(async (folder) => {
    const directory = `${folder}/access`;
    for (const write of [createFolders, renewFolders]) {
      await write(directory, []);
      const { validFrom, validTo } = new X509Certificate(
        Deno.readTextFileSync(`${directory}/routers/cert.pem`),
      );
      const days = (Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000;
      assert(days > 2 * 365 && days < 825, `${days}`);
    }
  }));

Deno.test("a client takes the name conveyor only from its own authority, and a sidecar never for a router", async () => {
  const [ours, other] = [await newAuthority(), await newAuthority()];
  const accepts = async (
    authority,
    name: string,
    more = {},
  ): Promise<boolean> => {
    await using server = new RpcServer({
      tls: await issued(authority, name, [name]),
    }, () => {});
    const url = `https://${await server.listen("127.0.0.1:0")}`;
    return await Channel.connect(url, { tls: { ca: ours.cert }, ...more })
      .then((channel) => channel.close().then(() => true), () => false);
  };
  const toSidecar = { [wantedServer]: "sidecar" };
  assertEquals(
    [
      await accepts(ours, "conveyor"),
      await accepts(ours, "conveyor-sidecar", toSidecar),
    ],
    [true, true],
  );
  assertEquals(
    [
      await accepts(ours, "conveyor-sidecar"),
      await accepts(ours, "conveyor-operator", toSidecar),
      await accepts(other, "conveyor"),
    ],
    [false, false, false],
  );
});

Deno.test("the command sends the token of ./access only over TLS", () =>
  inFolder(async (folder) => {
    await createFolders(`${folder}/access`, []);
    const token = Deno.readTextFileSync(`${folder}/access/operator/token`);
    assertEquals(OperatorFolder.named(`${folder}/access`).token(false), token);
    const before = Deno.cwd();
    using stack = new DisposableStack();
    stack.defer(() => Deno.chdir(before));
    Deno.chdir(folder);
    const found = OperatorFolder.found()!;
    assertEquals([found.token(true), found.token(false)], [token, undefined]);
  }));

Deno.test("Git adds no token and no key of a new folder", () =>
  inFolder(async (folder) => {
    await createFolders(`${folder}/access`, []);
    const git = (...args: string[]) =>
      execFileSync("git", args, { cwd: folder, encoding: "utf8" });
    git("init", "--quiet");
    assertEquals(git("status", "--short"), "");
  }));
