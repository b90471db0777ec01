/** Protobuf for messages. In Confluent's framing, a path of indexes names the type of each message. */
import { quote } from "../../../../base/errors.ts";
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { ByteReader } from "../byte_reader.ts";
import type { MessageFormat } from "../message_codec.ts";
import { InvalidSchema, Misfit } from "../misfit.ts";
import { exactJson, writeZigzag } from "../typed_values.ts";
import { outermost, protoColumns, protoDataType } from "./data_type.ts";
import { readMessage } from "./decoder.ts";
import { writeMessage } from "./encoder.ts";
import { isKnownFile } from "./known_files.ts";
import { parsedFile, type ProtoMessage, protoMessages } from "./schema.ts";

interface Placed {
  readonly type: ProtoMessage;
  readonly path: readonly number[];
}

export const format: MessageFormat = {
  decoder(schema, { isFramed, message, noteSkipped }, wanted) {
    const all = protoMessages(schema);
    const only = isFramed ? undefined : named(all, message).type;
    const readers = wanted &&
      new Map(
        placed(protoMessages(wanted)).map(({ type }) => [type.name, type]),
      );
    return (input, out) => {
      const written = only ?? typeAtPath(all, input);
      const type = readers ? readers.get(written.name) : written;
      if (!type) {
        throw Misfit.of(
          "must have a type of the reader's schema",
          written.name,
        );
      }
      input.limit(out);
      input.noteSkipped = noteSkipped;
      readMessage(type, input, [input.at, input.end], out, 0);
      input.requireRoom(out, 0);
      return type.name;
    };
  },
  dataType(schema, { isFramed, message }) {
    const all = protoMessages(schema);
    return protoDataType(
      isFramed && message === undefined
        ? outermost(all)
        : [named(all, message).type],
    );
  },
  columns: (schema, { message }) =>
    protoColumns(named(protoMessages(schema), message).type),
  encoder(schema, { isFramed, message }) {
    const all = protoMessages(schema), chosen = named(all, message);
    // Without the framing, a reader could not tell the types apart.
    const choices = isFramed && message === undefined ? placed(all) : [];
    const byName = new Map(choices.map((each) => [each.type.name, each]));
    const write = ({ type, path }: Placed, value: unknown, out: ByteWriter) => {
      // An empty path stands for the first type.
      const indexes = path.length === 1 && path[0] === 0 ? [] : path;
      if (isFramed) {
        writeZigzag(out, indexes.length);
        for (const index of indexes) writeZigzag(out, index);
      }
      writeMessage(type, value, out, 0);
    };
    return (json, out, _cells, names) => {
      const own = byName.size > 1 && names && byName.get(names.recordType());
      const value = exactJson(json), start = out.length;
      try {
        write(own || chosen, value, out);
      } catch (error) {
        if (!own || !(error instanceof Misfit)) throw error;
        // A function can make the first type of a record, and leave its type as it was.
        out.length = start;
        try {
          write(chosen, value, out);
        } catch {
          throw error;
        }
      }
    };
  },
  imports: (text) =>
    (parsedFile(text).imports ?? []).filter((name) => !isKnownFile(name)),
};

function typeAtPath(
  top: readonly ProtoMessage[],
  input: ByteReader,
): ProtoMessage {
  const count = input.count();
  let type = count === 0 ? top[0] : undefined;
  for (let n = 0; n < count; n++) {
    type = (type?.nested ?? top)[input.count()];
    if (!type) break;
  }
  if (type) return type;
  throw new Misfit("must begin with the indexes of a type of the schema");
}

function placed(
  types: readonly ProtoMessage[],
  above: readonly number[] = [],
): readonly Placed[] {
  return types.flatMap((type, index) => {
    const path = [...above, index];
    return [{ type, path }, ...placed(type.nested, path)];
  });
}

/** The name may lack its package. */
function named(top: readonly ProtoMessage[], name?: string): Placed {
  const all = placed(top);
  const found = name === undefined ? all[0] : (
    all.find(({ type }) => type.name === name) ??
      all.find(({ type }) => type.name.endsWith(`.${name}`))
  );
  if (found) return found;
  throw new InvalidSchema(
    `it has no message${
      name === undefined ? "" : ` ${quote(name)}`
    }; there are ${all.map(({ type }) => type.name).join(", ") || "none"}`,
  );
}
