// Warns if a JSON object is read as an exported key-value pair, but may be a settings file that
// happens to have the fields `key` and `value`.

import { printableJson } from "@raftkv/core/api/printable";
import type { Exporter, JsonTextsByFieldName } from "./json_pairs.ts";

/** The export format in which a JSON object is read. */
type ExportFormat = Exporter | "etcd-response";

/** The field names that each export format has. */
const FIELD_NAMES_BY_EXPORT_FORMAT: Readonly<Record<ExportFormat, RegExp>> = {
  "raftkv": /^(?:key|value|encoding|lease)$/,
  "etcd": /^(?:key|value|create_revision|mod_revision|version|lease)$/,
  "etcd-response": /^(?:header|kvs|more|count)$/,
  "consul":
    /^(?:[Kk]ey|[Vv]alue|[Ff]lags|[Nn]amespace|[Pp]artition|Session|(?:Lock|Create|Modify)Index)$/,
};

/** The names that `get --json` and `list --json` add. Without `modRevision`, a `version` is a setting. */
const REVISION_FIELD_PATTERN = /^(?:createRevision|modRevision|version|revision)$/;

const SHOWN_NAMES_MAX = 5;
const NAME_LENGTH_MAX = 40;

/**
 * Returns a warning if an object has fields that its export format lacks, and that the import
 * therefore ignores.
 */
export function ignoredFieldsWarning(
  fields: JsonTextsByFieldName,
  reading: ExportFormat,
): string | undefined {
  const hasRevisions = reading === "raftkv" && fields.has("modRevision");
  const ignored = [...fields.keys()].filter((name) =>
    !FIELD_NAMES_BY_EXPORT_FORMAT[reading].test(name) &&
    !(hasRevisions && REVISION_FIELD_PATTERN.test(name))
  );
  if (ignored.length === 0) return undefined;
  const more = ignored.length > SHOWN_NAMES_MAX
    ? ` and ${ignored.length - SHOWN_NAMES_MAX} more`
    : "";
  const names = ignored.slice(0, SHOWN_NAMES_MAX).map(quoteAndTruncateName).join(", ") + more;
  return `this is read as exported pairs, which ignores ${names}; ` +
    "to read every name of one object as a key, add --format json";
}

function quoteAndTruncateName(name: string): string {
  return printableJson(name.length > NAME_LENGTH_MAX ? `${name.slice(0, NAME_LENGTH_MAX)}…` : name);
}
