import { assertEquals, assertThrows } from "@std/assert";
import { parseShape, type Shape, SHAPES } from "@raftkv/core/api";
import { FIELD_DESCRIPTIONS } from "../../server/openapi/field_descriptions.ts";
import {
  DESCRIPTIONS_PATH,
  descriptionsModule,
  parseDescriptions,
} from "../../tools/field_descriptions.ts";
import { read } from "../support/harness/checkout.ts";

Deno.test("the checked-in field descriptions match the comments in the table of operations", () => {
  assertEquals(read(DESCRIPTIONS_PATH), descriptionsModule(), "Run: deno task build reference");
});

Deno.test("every description of a named shape belongs to a field that the shape has", () => {
  const shapes: Readonly<Record<string, Shape>> = SHAPES;
  const strays = Object.keys(FIELD_DESCRIPTIONS).filter((path) => {
    const [owner = "", field] = path.split(".");
    if (shapes[owner] === undefined) return false;
    const parsed = parseShape(shapes[owner]);
    return parsed.kind !== "object" || !parsed.fields.some(({ name }) => name === field);
  });
  assertEquals(strays, []);
});

Deno.test("parseDescriptions gives each doc comment the path of the field below it", () => {
  const source = `/** The table. */
export const TABLE = {
  status: {
    response: {
      /** \`revision\`: An included field. */
      "...": "Revision",
      // No doc comment.
      /** A field of an operation. */
      term: "integer",
      leaderId: "string",
    },
  },
  Host: {
    /** A field of a shape. */
    term: "integer",
  },
} as const;
`;
  assertEquals(Object.fromEntries(parseDescriptions(source)), {
    "status.response.revision": "An included field.",
    "status.response.term": "A field of an operation.",
    "Host.term": "A field of a shape.",
  });
});

Deno.test("parseDescriptions rejects a comment on an inclusion that names no field", () => {
  const source = '  Page: {\n    /** The revision. */\n    "...": "Revision",\n  },\n';
  assertThrows(() => parseDescriptions(source), SyntaxError, "must begin with an included field");
});
