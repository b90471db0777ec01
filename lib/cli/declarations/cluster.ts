/** The commands for services, routers, backups and tokens. */
import { roles } from "../../core/net/access/roles.ts";
import { type Command, late } from "../command.ts";

const hostFlag = {
  name: "host",
  value: "HOSTS",
  help:
    "further names or IP addresses of the routers, for other gRPC clients: a.example,10.0.0.1",
};

export const clusterCommands: readonly Command[] = [
  {
    name: "services",
    help: "list registered services",
    run: late("./commands/cluster/cluster", "services"),
  },
  {
    name: "dashboard",
    help: "open the dashboard, with a link that logs in once",
    flags: [{ name: "no-open", help: "only print the link" }],
    run: late("./commands/status/dashboard", "dashboard"),
  },
  {
    name: "nodes",
    help: "list the routers of the cluster",
    run: late("./commands/cluster/cluster", "nodes"),
  },
  {
    name: "nodes add",
    words: ["NODE", "ADDRESS"],
    help: "add a router as a learner, without a vote",
    run: late("./commands/cluster/cluster", "addNode"),
  },
  {
    name: "nodes promote",
    words: ["NODE"],
    help: "give a learner its vote",
    run: late("./commands/cluster/cluster", "promoteNode"),
  },
  {
    name: "nodes remove",
    words: ["NODE"],
    help: "move a router's dead letters, and remove it for good",
    flags: [{
      name: "lose-dead-letters",
      help: "even if its dead letters cannot move; their loss is a gap",
    }],
    run: late("./commands/cluster/cluster", "removeNode"),
  },
  {
    name: "nodes transfer",
    words: ["[NODE]"],
    help: "make another router the leader",
    run: late("./commands/cluster/cluster", "transferLead"),
  },
  {
    name: "outdated",
    help: "list the pipelines that wait for an edit in this version",
    run: late("./commands/pipelines/outdated", "outdated"),
  },
  {
    name: "recover",
    help: "after a lost majority, make a cluster from --data-dir",
    flags: [{ name: "yes", help: "do not ask first" }],
    needsDeno: true,
    run: late("./commands/cluster/recover", "recover"),
  },
  {
    name: "backup create",
    words: ["[ID]"],
    help: "create a snapshot on the first router",
    run: late("./commands/cluster/backups", "create"),
  },
  {
    name: "backup list",
    help: "list the snapshots of the first router",
    run: late("./commands/cluster/backups", "list"),
  },
  {
    name: "backup download",
    words: ["ID", "FILE"],
    help: "write a snapshot to a file",
    run: late("./commands/cluster/backups", "download"),
  },
  {
    name: "backup delete",
    words: ["ID"],
    help: "delete a snapshot",
    run: late("./commands/cluster/backups", "remove"),
  },
  {
    name: "backup restore",
    words: ["[ID]"],
    help: "replace the state of the cluster with a snapshot",
    flags: [{
      name: "file",
      short: "f",
      value: "FILE",
      help: 'snapshot file from "backup download"',
    }, {
      name: "dry-run",
      help: "only check whether the snapshot can be restored",
    }],
    run: late("./commands/cluster/backups", "restore"),
  },
  {
    name: "access init",
    help:
      "create the tokens and certificates for several machines, in ./access",
    flags: [hostFlag],
    run: late("./commands/access/access", "init"),
  },
  {
    name: "access renew",
    help: "replace the certificates in ./access, and keep its tokens",
    flags: [hostFlag],
    run: late("./commands/access/access", "renew"),
  },
  {
    name: "token create",
    words: ["NAME"],
    help: "print a new token, and add its hash to a tokens file",
    flags: [{
      name: "role",
      value: "ROLE",
      required: true,
      choices: roles,
      help: roles.join(", "),
    }, {
      name: "only",
      value: "NAMES",
      help: "limit the token to these names and prefixes: 'shop-*,carts'",
    }, {
      name: "tokens-file",
      value: "FILE",
      help:
        "the file that routers read; created if it is missing (default: those in ./access)",
    }],
    run: late("./commands/cluster/tokens", "create"),
  },
];
