/** Faults that give the records and files of a router to other users, or to pipelines. */
import type { Edit, Mutant } from "./mutant.ts";

function ofOwner(name: string, filter: string, edit: Edit): Mutant {
  const job = "integration/access/owner";
  return { name: `owner: ${name}`, job, filter, edits: [edit] };
}

function ofFiles(name: string, edit: Edit): Mutant {
  const job = "integration/access/router_files";
  return { name: `owner: ${name}`, job, edits: [edit] };
}

export const ownerMutants: readonly Mutant[] = [
  ofOwner("each user may read the token", "another user", {
    file: "lib/router/owner/owner_token.ts",
    from: "mode: 0o600",
    to: "mode: 0o644",
  }),
  ofOwner("each caller has the default grants", "the grants of the flags", {
    file: "lib/router/hosting/stages/grants.ts",
    from: "if (env && dirs && hosts) return",
    to: "if (env || dirs || hosts) return",
  }),
  ofOwner(
    "a router takes any caller for a member without a secret",
    "own calls",
    {
      file: "lib/router/owner/owner_gate.ts",
      from: " && this.#parts.members.hasSecretDigest(undefined)",
      to: "",
    },
  ),
  ofOwner("any router joins the founders", "joins the founders", {
    file: "lib/router/owner/owner_gate.ts",
    from: "if (!isFounder)",
    to: 'if (need !== "for further routers")',
  }),
  ofOwner("a Raft stream needs no secret", "no Raft stream", {
    file: "lib/core/cluster/consensus/peer_runs.ts",
    from: " && (secretDigest ?? expected) === expected",
    to: "",
  }),
  ofOwner("any caller passes for a new member", "no Raft stream", {
    file: "lib/router/start/start_node.ts",
    from: "node.metadata.leader !== undefined",
    to: "false",
  }),
  ofOwner("any caller pushes a founder out", "joins the founders", {
    file: "lib/router/members/steward.ts",
    from: "if (there.nodeId !== request.nodeId) {",
    to: "if (false) {",
  }),
  ofOwner("a sidecar sets a record aside for each caller", "lend no rights", {
    file: "lib/router/handlers/source/data_plane_handler.ts",
    from: "this.#parts.pod?.requireRouter?.(call);\n    const pipeline",
    to: "const pipeline",
  }),
  ofOwner("a sidecar shows a blocked record to each caller", "lend no rights", {
    file: "lib/router/handlers/source/data_plane_handler.ts",
    from: "this.#parts.pod?.requireRouter?.(call);\n    const name",
    to: "const name",
  }),
  ofOwner("a client sends any file that a server names", "another file", {
    file: "lib/core/net/access/owner_file.ts",
    from: " || basename(path) !== ownerFileName",
    to: "",
  }),
  ofOwner("a client sends the token to a proxy", "another file", {
    file: "lib/core/net/channel.ts",
    from: "parseAddress(url).target === target",
    to: "true",
  }),
  ofOwner("a sidecar lends its user's token", "lend no rights", {
    file: "lib/sidecar/router_pass.ts",
    from: "(vouches ? undefined : anonymous)",
    to: "undefined",
  }),
  ofOwner("a sidecar shows its records to each caller", "lend no rights", {
    file: "lib/sidecar/router_proof.ts",
    from: "!guard.asksForOwner",
    to: "true",
  }),
  ofOwner("the dashboard trusts a proxy on loopback", "logs in once", {
    file: "lib/router/dashboard/logins.ts",
    from: "mayOperate: false",
    to: "mayOperate: isLocal",
  }),
  ofOwner("a link logs in twice", "logs in once", {
    file: "lib/router/dashboard/logins.ts",
    from: "this.#codes.delete(code);",
    to: "",
  }),
  ofFiles("a reference reads the router's files", {
    file: "lib/router/hosting/stages/grants.ts",
    from: "if (!routerFileTest(this)(realPath(path))) return;",
    to: "return;",
  }),
  ofFiles("a pattern lists the router's files", {
    file: "lib/connectors/file/listing.ts",
    from: "if (isRouterFile(realStart + name)) continue;",
    to: "",
  }),
  ofFiles("a record names a file of the router", {
    file: "lib/connectors/shared/files/granted_path.ts",
    from:
      "if (routerFileTest({ privatePaths: thatCanHold(real, privatePaths) })(real)) {",
    to: "if (false) {",
  }),
];
