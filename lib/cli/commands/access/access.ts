/** The commands that make tokens and certificates. They work on files, and need no router. */
import { isIP } from "node:net";
import { join } from "node:path";
import { bareHost } from "../../../base/address_forms.ts";
import { invalidArgument } from "../../../base/errors.ts";
import type { Call } from "../../command.ts";
import { createFolders, renewFolders } from "./folders.ts";

const hostName = /^(\*\.)?([a-z\d][\w-]*\.)*[a-z][\w-]*$/i;

export async function init(call: Call): Promise<void> {
  const directory = call.session.accessDir;
  await createFolders(directory, givenHosts(call));
  call.say(
    `Created ${directory}. Programs in this folder find it. On other machines:`,
  );
  call.say(`  copy ${join(directory, "routers")} to each router, as ./access`);
  call.say(
    `  copy ${join(directory, "sidecars")} to each sidecar, as ./access`,
  );
  call.say(
    `  copy ${join(directory, "services")} to each service, as ./access`,
  );
  call.say(
    `  keep ${
      join(directory, "operator")
    }: it may do everything, and signs certificates`,
  );
}

export async function renew(call: Call): Promise<void> {
  const directory = call.session.accessDir;
  await renewFolders(directory, givenHosts(call));
  call.say(
    `Renewed the certificates in ${directory}. Copy each folder to its machines again.`,
  );
}

function givenHosts({ flags }: Call): string[] {
  return (flags.text("host")?.split(",") ?? []).map((given) => {
    const host = bareHost(given.trim());
    if (hostName.test(host) || isIP(host) && !host.includes("%")) return host;
    throw invalidArgument(
      "--host",
      "must list names or IP addresses, without a scheme or a port",
      given,
    );
  });
}
