/** The settings of a connection, and their frame (RFC 9113, section 6.5). */
import {
  ConnectionError,
  errorCodes,
  initialFrameBytes,
  initialWindowBytes,
  settingIds,
  windowBytesMax,
} from "./codes.ts";

/** The settings of one side. The other side must follow them. */
export interface Settings {
  readonly headerTableSize: number;
  readonly enablePush: number;
  readonly maxConcurrentStreams: number;
  readonly initialWindowSize: number;
  readonly maxFrameSize: number;
  readonly maxHeaderListSize: number;
}

/** The settings of a peer that has not sent any. */
export const initialSettings: Settings = {
  headerTableSize: 4_096,
  enablePush: 1,
  maxConcurrentStreams: Infinity,
  initialWindowSize: initialWindowBytes,
  maxFrameSize: initialFrameBytes,
  maxHeaderListSize: Infinity,
};

const names = new Map(
  Object.entries(settingIds).map((
    [name, id],
  ) => [id as number, name as keyof Settings]),
);
const settingBytes = 6;
const frameBytesMax = 2 ** 24 - 1;

/** Encodes the payload of a SETTINGS frame. */
export function encodeSettings(settings: Partial<Settings>): Uint8Array {
  const entries = Object.entries(settings);
  const payload = new Uint8Array(entries.length * settingBytes);
  const view = new DataView(payload.buffer);
  entries.forEach(([name, value], i) => {
    view.setUint16(i * settingBytes, settingIds[name as keyof Settings]);
    view.setUint32(i * settingBytes + 2, value);
  });
  return payload;
}

/** Applies the payload of a SETTINGS frame to `settings`. Unknown settings are ignored. */
export function changedSettings(
  settings: Settings,
  payload: Uint8Array,
): Settings {
  if (payload.length % settingBytes !== 0) {
    throw new ConnectionError(
      errorCodes.frameSizeError,
      `A SETTINGS frame has ${payload.length} bytes, which is not a multiple of 6`,
    );
  }
  const changed: Record<string, number> = {};
  const { buffer, byteOffset, byteLength } = payload;
  const view = new DataView(buffer, byteOffset, byteLength);
  for (let at = 0; at < byteLength; at += settingBytes) {
    const name = names.get(view.getUint16(at));
    if (name === undefined) continue;
    const value = view.getUint32(at + 2);
    requireSetting(name, value);
    changed[name] = value;
  }
  return { ...settings, ...changed };
}

function requireSetting(name: keyof Settings, value: number): void {
  const fault = name === "initialWindowSize" && value > windowBytesMax
    ? errorCodes.flowControlError
    : name === "enablePush" && value > 1 ||
        name === "maxFrameSize" &&
          (value < initialFrameBytes || value > frameBytesMax)
    ? errorCodes.protocolError
    : undefined;
  if (fault !== undefined) {
    throw new ConnectionError(
      fault,
      `The value ${value} of setting ${name} is invalid`,
    );
  }
}
