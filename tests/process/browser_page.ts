// A page in a real browser, used as a person uses it: by the words on its controls.

import { until } from "../support/harness/until.ts";
import { PAGES } from "../../tools/page/build.ts";
import { type PageFiles, readModule } from "../../tools/page/page_module.ts";
import { launchBrowser, type Playwright } from "./browser.ts";

/** The screen and the preferences of a reader. */
export interface Screen {
  readonly width: number;
  readonly height?: number;
  readonly colorScheme?: "light" | "dark";
  readonly isMotionReduced?: boolean;
}

/** Far longer than any action takes: a busy machine must not fail a test. */
const TIMEOUT_MS = 120_000;
const PAGE_PATH = /\/$|\/playground$|\/(?:ui|playground)\/\w+\.\w+$/;
const builds = new Map<string, Promise<PageFiles>>();

/** One page of a browser of its own. It shows the dashboard and playground of the working tree. */
export class BrowserPage implements AsyncDisposable {
  /** Uncaught errors and violations of the content security policy so far. */
  readonly errors: string[] = [];
  readonly #page: Playwright;

  private constructor(page: Playwright) {
    this.#page = page;
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on("pageerror", (error: Error) => this.errors.push(`${error.stack}`));
    page.on("console", (message: Playwright) => {
      if (/Content Security Policy|Trusted/.test(message.text())) this.errors.push(message.text());
    });
  }

  static async open(url: string, options: { ignoreHTTPSErrors?: true } = {}): Promise<BrowserPage> {
    await using stack = new AsyncDisposableStack();
    const page = new BrowserPage(await stack.use(await launchBrowser()).newPage(options));
    await page.#page.route(({ pathname }: URL) => PAGE_PATH.test(pathname), serveFreshFile);
    await page.#page.goto(url);
    stack.move();
    return page;
  }

  /** Loads all files from the node from now on, without a cache, as on a first visit. */
  async loadFromNode(): Promise<void> {
    await this.#page.unrouteAll();
    const devTools = await this.#page.context().newCDPSession(this.#page);
    await devTools.send("Network.enable");
    await devTools.send("Network.setCacheDisabled", { cacheDisabled: true });
  }

  /** Makes the next request for such a URL fail. */
  async refuseOnce(url: RegExp): Promise<void> {
    await this.#page.route(url, (route: Playwright) => route.abort(), { times: 1 });
  }

  /** Loads a URL as a new document, also if only its fragment differs. */
  async goto(url: string): Promise<void> {
    await this.#page.goto("about:blank");
    await this.#page.goto(url);
  }

  /** Returns the text of an element as it is shown. */
  textOf(selector: string): Promise<string> {
    return this.#page.locator(selector).first().innerText();
  }

  /** Waits until the text of an element matches, and returns the match. */
  shows(selector: string, pattern: RegExp): Promise<RegExpExecArray> {
    return until(`${selector} to show ${pattern}`, async () => {
      const text = await this.textOf(selector);
      const match = pattern.exec(text);
      if (match === null) throw new Error(`Cannot find the text: The element shows ${text}`);
      return match;
    });
  }

  /** Waits until an expression is truthy. */
  async waitFor(expression: string): Promise<void> {
    await until(expression, () => this.evaluate<boolean>(`Boolean(${expression})`));
  }

  /** Returns whether a visible, enabled control has this text, label or `aria-label`. */
  offers(name: string): Promise<boolean> {
    return this.#control(name).isVisible();
  }

  /** Waits for the control with this name, and clicks it. */
  click(name: string): Promise<void> {
    return this.#control(name).click();
  }

  /** Waits for the field with this name, and replaces its value. */
  async fill(name: string, value: string): Promise<void> {
    const field = this.#control(name);
    // Playwright selects by a script, which the editor may notice only after the text has arrived.
    await field.press("ControlOrMeta+a");
    await field.fill(value);
  }

  /** Waits for the list with this name, and selects a value. */
  select(name: string, value: string): Promise<void> {
    return this.#control(name).selectOption(value);
  }

  /** Presses and releases a key. */
  press(key: string): Promise<void> {
    return this.#page.keyboard.press(key);
  }

  /** Shows the page on another screen. */
  async emulate(screen: Screen): Promise<void> {
    const { width, height = 900, colorScheme = "light", isMotionReduced = false } = screen;
    await this.#page.setViewportSize({ width, height });
    const reducedMotion = isMotionReduced ? "reduce" : "no-preference";
    await this.#page.emulateMedia({ colorScheme, reducedMotion });
  }

  /** Evaluates an expression in the page and returns its value; awaits a promise. */
  evaluate<T>(expression: string): Promise<T> {
    return this.#page.evaluate(expression);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#page.context().browser().close();
  }

  /** Returns the locator of a control. A modal dialog hides the controls behind it. */
  #control(name: string): Playwright {
    const page = this.#page;
    const named = ["button", "link"].reduce(
      (found, role) => found.or(page.getByRole(role, { name, exact: true })),
      page.getByLabel(name, { exact: true }).or(page.getByText(name, { exact: true })),
    );
    return page.locator("dialog:modal, body:not(:has(dialog:modal))")
      .locator(
        ":is(a, button, input, select, summary, textarea, [role=textbox]):not(:disabled):visible",
      )
      .and(named).first();
  }
}

/** Replaces a committed file of a page with its fresh build, and keeps the headers of the node. */
async function serveFreshFile(route: Playwright): Promise<void> {
  const request = route.request();
  if (request.method() !== "GET") return await route.continue();
  // The browser repeats a request that fails here, and reports the failure.
  const served = await fetch(request.url(), { headers: request.headers(), redirect: "manual" })
    .then(async (it) => ({ headers: Object.fromEntries(it.headers), text: await it.text() }))
    .catch(() => null);
  for (const [page, build] of PAGES) {
    for (const [name, text] of Object.entries(await readModule(page))) {
      if (text !== served?.text) continue;
      const files = await builds.getOrInsertComputed(page, build);
      return await route.fulfill({ headers: served.headers, body: files[name] });
    }
  }
  await route.continue();
}
