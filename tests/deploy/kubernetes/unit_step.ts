/** Boots systemd in a container, and runs `conveyor.service` as the manual says. */
import { assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import { buildah, buildImage } from "./images.ts";
import { sh, succeeds } from "./programs.ts";
import { requireProtections } from "./protections.ts";
import { chain } from "./traffic.ts";

const bundle = "/run/machine";
/** systemd needs these to build the unit's sandbox. It gets none for the clock, modules or a reboot. */
const capabilities = [
  ...["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD"],
  ...["NET_ADMIN", "SETFCAP", "SETGID", "SETPCAP", "SETUID"],
  ...["SYS_ADMIN", "SYS_CHROOT", "SYS_PTRACE"],
].map((name) => `CAP_${name}`);

const inside = (script: string) => sh("runc exec machine sh -e", script);
const holds = (script: string) => inside(script).then(() => true, () => false);

export async function unit(): Promise<void> {
  await boot();
  const logs = (text: string) =>
    until(() => holds(`journalctl -u conveyor | grep -q '${text}'`), 1_000)
      .catch(async (cause) => {
        throw new Error(await inside("journalctl -u conveyor"), { cause });
      });
  const pid = () => inside("systemctl show --value -p MainPID conveyor");
  const serve = (word: string) =>
    inside(`mkdir -p /etc/conveyor/pipelines; cd /etc/conveyor/pipelines
      echo 'export default () => ({ json: "${word}" + 7 })' >word.ts
      echo 'export { default } from "./word.ts"' >say.ts
      cat >say.yaml <<END\n${
        chain("say", {
          clock: { connector: "generate" },
          say: { function: { file: "say.ts" } },
          out: { connector: "log" },
        })
      }END`);

  await inside(`cd /opt/conveyor
    cp docs/deploy/conveyor.service /etc/systemd/system/
    systemctl enable --now conveyor`);
  await logs("The router is ready");
  const first = await pid();
  await inside("systemctl reload conveyor; DENO_DIR=/deno-dir conveyor nodes");
  assertEquals(await pid(), first, "a router without files survives a reload");

  await serve("before");
  await inside(
    `echo CONVEYOR_PIPELINES=/etc/conveyor/pipelines >/etc/conveyor/env
    systemctl restart conveyor`,
  );
  await logs("before7");
  const second = await pid();
  await serve("after");
  await inside("systemctl reload conveyor");
  await logs("after7");
  assertEquals(await pid(), second);

  await inside("systemctl stop conveyor");
  const result = await inside("systemctl show --value -p Result conveyor");
  assertEquals(result, "success");
  await sh("runc delete --force machine");
}

/** The image has Deno and the sources. The image's cache replaces the downloads of the first start. */
async function boot(): Promise<void> {
  requireProtections();
  const root = await sh(`work=$(${buildah} from ${await buildImage()})
    ${buildah} run --user root $work -- sh -ec 'apt-get update; apt-get install -y --no-install-recommends systemd dbus
      cp -r /app /opt/conveyor; cp /usr/bin/deno /usr/local/bin
      install -d -m 700 /var/cache/private; cp -r /deno-dir /var/cache/private/conveyor' >&2
    root=$(${buildah} mount $work)
    cp --parents docs/deploy/conveyor.service $root/opt/conveyor
    mkdir ${bundle}; runc spec --bundle ${bundle}; echo $root`);
  // The default has a network of its own, and keeps /proc/sys and /sys read-only.
  const spec = JSON.parse(Deno.readTextFileSync(`${bundle}/config.json`));
  spec.root = { path: root };
  spec.process = {
    cwd: "/",
    user: { uid: 0, gid: 0 },
    env: ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "container=runc"],
    args: [
      "sh",
      "-ec",
      "mount -t tmpfs run /run; mount -t cgroup2 groups /sys/fs/cgroup; mount --make-rshared /; exec /lib/systemd/systemd",
    ],
    capabilities: Object.fromEntries(
      ["bounding", "effective", "permitted"].map((set) => [set, capabilities]),
    ),
  };
  spec.mounts = spec.mounts.filter(({ type }: { type: string }) =>
    type !== "cgroup"
  );
  spec.linux.cgroupsPath = "/machine";
  spec.linux.namespaces.push({ type: "cgroup" });
  Deno.writeTextFileSync(`${bundle}/config.json`, JSON.stringify(spec));
  await sh(
    `runc run --detach --bundle ${bundle} machine </dev/null &>/var/log/machine.log`,
  );
  await until(
    () => succeeds("runc exec machine systemctl is-active multi-user.target"),
    1_000,
  );
}
