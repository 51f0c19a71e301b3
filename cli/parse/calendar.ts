// Parses dates and times of day as people and programs write them. `Date.parse` would guess at
// `01/02/2027`, and take February 30.

/** A time in milliseconds since 1970, or the reason why the text is ambiguous or in the future. */
type ParsedTime = { readonly timeMs: number } | { readonly fault: string };

/** The parsed components of a date and time. */
interface DateTimeParts {
  readonly daysAgo?: number;
  readonly year?: number;
  readonly month?: number;
  readonly day?: number;
  readonly dayOfWeek?: number;
  readonly clock?: Temporal.PlainTime;
  readonly zone?: string;
}

/**
 * Parses a date, a time of day, or both. A date alone means its start, and a time alone is of today.
 * Returns null if the text is neither.
 *
 * @param now The current time. Its time zone is used if the text names none.
 */
export function parseTime(text: string, now: Temporal.ZonedDateTime): ParsedTime | null {
  if (/^\d{1,2}[./-]\d{1,2}(?:[./-]\d{2,4})?\.?(?: |$)/.test(text)) {
    return { fault: "Day and month could be in either order" };
  }
  const instant = nullOnRangeError(() => Temporal.Instant.from(text));
  if (instant !== null) return { timeMs: instant.epochMilliseconds };
  return nullOnRangeError(() => {
    const parts = partsOfIso(text) ?? partsOfWords(text);
    return parts && resolveTimeFromParts(parts, now);
  });
}

/** Runs `read`, and returns null if Temporal rejects a date, a time or a zone. */
function nullOnRangeError<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function partsOfIso(text: string): DateTimeParts | null {
  const time = nullOnRangeError(() => Temporal.PlainDateTime.from(text));
  if (time === null) return null;
  const { year, month, day } = time;
  const [, zone] = /\[([\w/+:-]{1,40})\]$/.exec(text) ?? [];
  const clock = /^[\d-]+$/.test(text) ? {} : { clock: time.toPlainTime() };
  return { year, month, day, ...clock, ...zone === undefined ? {} : { zone } };
}

/**
 * Parses a date and time word by word. Returns null if a word is unknown, or gives a component
 * twice.
 */
function partsOfWords(text: string): DateTimeParts | null {
  const words = text.toLowerCase()
    .replace(/ ([ap]m)\b/, "$1")
    .replace(/(\d)t(\d)/, "$1 $2")
    .replace(/(:\d\d(?:\.\d{1,9})?)([z+-])/, "$1 $2")
    .split(/, | /).filter((word) => word !== "at");
  let all: DateTimeParts | null = null;
  for (const word of words) {
    const parts = parseDateWord(word) ?? parseTimeOfDayWord(word) ?? parseTimeZoneWord(word);
    if (parts === null || Object.keys(parts).some((name) => name in (all ?? {}))) return null;
    all = Object.assign(all ?? {}, parts);
  }
  return all;
}

const MONTHS =
  "january february march april may june july august september october november december"
    .split(" ");
const WEEKDAYS = "monday tuesday wednesday thursday friday saturday sunday".split(" ");

function parseDateWord(word: string): DateTimeParts | null {
  if (word === "today") return { daysAgo: 0 };
  if (word === "yesterday") return { daysAgo: 1 };
  const [, year, month, day] = /^(\d{4})[./-](\d\d?)[./-](\d\d?)$/.exec(word) ?? [];
  if (year !== undefined) return { year: Number(year), month: Number(month), day: Number(day) };
  if (/^\d{4}$/.test(word)) return { year: Number(word) };
  if (/^\d\d?(?:st|nd|rd|th|\.)?$/.test(word)) return { day: Number.parseInt(word) };
  const numberIn = (names: readonly string[]) =>
    word.length < 3 ? 0 : 1 + names.findIndex((name) => name.startsWith(word));
  if (numberIn(MONTHS) > 0) return { month: numberIn(MONTHS) };
  return numberIn(WEEKDAYS) > 0 ? { dayOfWeek: numberIn(WEEKDAYS) } : null;
}

function parseTimeOfDayWord(word: string): DateTimeParts | null {
  if (word === "noon") return { clock: new Temporal.PlainTime(12) };
  if (word === "midnight") return { clock: new Temporal.PlainTime(0) };
  const [, digits, rest, half] = /^(\d\d?)(:\d\d(?::\d\d(?:\.\d{1,9})?)?)?([ap]m)?$/.exec(word) ??
    [];
  if (digits === undefined) return null;
  let hour = Number(digits);
  if (half !== undefined) {
    if (hour < 1 || hour > 12) return null;
    hour = hour % 12 + (half === "pm" ? 12 : 0);
  }
  return { clock: Temporal.PlainTime.from(`${hour}`.padStart(2, "0") + (rest ?? ":00")) };
}

/**
 * Parses a time zone. The only abbreviations accepted are Z, UTC and GMT, because CST and IST have
 * three meanings each.
 */
function parseTimeZoneWord(word: string): DateTimeParts | null {
  if (word === "z" || word === "utc" || word === "gmt") return { zone: "UTC" };
  return /^[+-]\d\d(?::?\d\d)?$/.test(word) || /^[a-z]{1,12}\/./.test(word) ? { zone: word } : null;
}

/**
 * A time of day without a date may be this far in the future before it is rejected, to allow for a
 * slow clock.
 */
const SLOW_CLOCK_TOLERANCE_MS = 5_000;

function resolveTimeFromParts(
  parts: DateTimeParts,
  now: Temporal.ZonedDateTime,
): ParsedTime | null {
  const { zone = now.timeZoneId, clock, ...days } = parts;
  const today = now.withTimeZone(zone).toPlainDate();
  const hasDate = Object.keys(days).length > 0;
  const date = hasDate ? resolveDateFromParts(days, today) : today;
  if (date === null) return null;
  if (clock === undefined) {
    return hasDate ? { timeMs: date.toZonedDateTime(zone).epochMilliseconds } : null;
  }
  const zoned = nullOnRangeError(() =>
    date.toPlainDateTime(clock).toZonedDateTime(zone, { disambiguation: "reject" })
  );
  if (zoned === null) {
    return { fault: "The clocks skip or repeat this time; add its offset, such as +01:00" };
  }
  const timeMs = zoned.epochMilliseconds;
  // Reject a future time rather than take it for yesterday: a typo of one minute must not mean a
  // day earlier.
  return hasDate || timeMs <= now.epochMilliseconds + SLOW_CLOCK_TOLERANCE_MS
    ? { timeMs }
    : { fault: "That is later today; put yesterday before it if you mean that" };
}

function resolveDateFromParts(
  { daysAgo, year, month, day, dayOfWeek }: DateTimeParts,
  today: Temporal.PlainDate,
): Temporal.PlainDate | null {
  if (daysAgo !== undefined) {
    const isAlone = (year ?? month ?? day ?? dayOfWeek) === undefined;
    return isAlone ? today.subtract({ days: daysAgo }) : null;
  }
  if (month === undefined || day === undefined) return null;
  const date = new Temporal.PlainDate(year ?? today.year, month, day);
  return dayOfWeek === undefined || dayOfWeek === date.dayOfWeek ? date : null;
}
