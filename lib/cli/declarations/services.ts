/** The commands for the authors of services. */
import { type Command, late } from "../command.ts";
import { inputFlags } from "./shared_flags.ts";

export const serviceCommands: readonly Command[] = [
  {
    name: "proto",
    words: ["FOLDER"],
    help: "write the gRPC contract, for services in other languages",
    flags: [{
      name: "go-module",
      value: "PATH",
      help: "module of the Go stubs (default: from go.mod)",
    }],
    run: late("./commands/services/proto", "writeContract"),
  },
  {
    name: "check-service",
    words: ["URL"],
    help: "try a service against the contract, and say what it does wrong",
    flags: [
      {
        name: "role",
        value: "ROLE",
        choices: ["transform", "lookup", "sink", "source"],
        help: "check only this role (default: all that it has)",
      },
      {
        name: "allow-writes",
        help: "write samples to a sink, and acknowledge a record of a source",
      },
      {
        name: "full-batch",
        help: "also send the largest batch that a router would send",
      },
      { name: "name", value: "NAME", help: "its transform_id, or the like" },
      {
        name: "file",
        short: "f",
        value: "FILE",
        help: "file with sample records",
      },
      ...inputFlags,
    ],
    run: late("./commands/services/check_service", "checkService"),
  },
];
