/** The command that describes the connectors of this package. It needs no router. */
import { notAccepted } from "../../../base/errors.ts";
import {
  buffers,
  builtins,
  connectorNamed,
} from "../../../connectors/connectors.ts";
import {
  type Connector,
  namesOf,
  rolesOf,
} from "../../../connectors/shared/contract/definition.ts";
import {
  type Fields,
  unknownName,
} from "../../../connectors/shared/contract/option.ts";
import type { Form } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { type Findings, rowsOf } from "../../output.ts";
import { optionHelp, withoutLinks } from "./option_help.ts";

export function describe({ words: [name], show }: Call): void {
  show(name === undefined ? overview() : optionsOf(name));
}

function overview(): Findings {
  const forms = builtins.flatMap((connector) =>
    namesOf(connector).map((name) => formOf(name, connector))
  );
  return {
    forms,
    table: () =>
      rowsOf(
        [["NAME", "name"], ["ROLES", "roles"], ["SUMMARY", "summary"]],
        forms,
      ),
  };
}

function optionsOf(name: string): Findings {
  const connector = connectorNamed(name);
  if (connector === undefined) {
    const known = builtins.flatMap(namesOf);
    throw notAccepted(name, `it ${unknownName("a connector", name, known)}`);
  }
  const roles = [...fieldsByRole(connector)];
  return {
    forms: {
      ...formOf(name, connector),
      ...Object.fromEntries(
        roles.map(([role, fields]) => [role, fieldForms(fields)]),
      ),
    },
    table: () => [
      ...wrapped(name, connector.summary),
      ...roles.flatMap((
        [role, fields],
      ) => [[""], [role.toUpperCase()], ...optionRows(fields)]),
    ],
  };
}

/** A file sets the options of a buffer once, for its source and its sink. */
function fieldsByRole(connector: Connector): ReadonlyMap<string, Fields> {
  return new Map(
    rolesOf(connector).map((role) => [
      buffers.some((each) => each === connector) ? "buffer" : role,
      connector[role]!.options.type.fields,
    ]),
  );
}

function formOf(name: string, connector: Connector): Record<string, Form> {
  const { summary, libraries = [] } = connector;
  return {
    name,
    summary,
    roles: [...fieldsByRole(connector).keys()],
    libraries,
  };
}

function fieldForms(fields: Fields): Form {
  return Object.entries(fields).map(([name, field]) => {
    const { type, required, secret = false, help } = field;
    return {
      name,
      type: type.kind,
      required,
      ...field.default !== undefined && { default: field.default },
      secret,
      help: withoutLinks(help),
      ...type.kind === "choice" && { choices: type.names },
      ...type.kind === "group" && { options: fieldForms(type.fields) },
    };
  });
}

function optionRows(fields: Fields): string[][] {
  return optionHelp(fields).flatMap(({ name, type, default: value, help }) => {
    const unset = value === "required" ? value : `default: ${value}`;
    return [
      ...wrapped(`  ${name}`, withoutLinks(help)),
      ...wrapped("", withoutLinks(`(${type}; ${unset})`).replaceAll("`", "")),
    ];
  });
}

/** Rows of one cell that fit 80 columns. A long head gets a row of its own. */
function wrapped(head: string, text: string): string[][] {
  const indent = 24;
  const lines: string[] = text.match(/\S.{0,55}(?= |$)|\S+/g)!;
  if (head.length > indent - 2) lines.unshift("");
  return lines.map((
    line,
    at,
  ) => [(at === 0 ? head : "").padEnd(indent) + line]);
}
