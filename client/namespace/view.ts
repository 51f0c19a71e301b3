// A view of a client in which all keys and names are relative to a namespace.
//
// The view translates the basic requests and the messages of watches. Lists, updates, mirrors,
// registrations and collections run on top of those, as they do in the plain client.

import { refuseSurplus } from "@raftkv/core/api";
import type { ConnectedClient, Namespace } from "../client.ts";
import { WatchBroken, type WatchOpener } from "../connection/watch_stream.ts";
import { KvError } from "../kv_error.ts";
import { type ClaimMethods, claimMethods } from "../lease/claim_methods.ts";
import { deletionFields } from "../txn/deletion.ts";
import { selectionFields, under } from "../txn/selection.ts";
import { type SendTxn, Txn } from "../txn/txn.ts";
import { incrementFields, incrementResultOf } from "../txn/txn_operation.ts";
import type { LifecycleContext } from "../watch/lifecycle.ts";
import { listAllAtOneRevision } from "../watch/listing.ts";
import { callOf } from "../wire/operation.ts";
import { NamespaceKeyTranslator } from "./translation.ts";
import { checkOptionNames } from "../option_names.ts";
import { COUNT_OPTIONS, INCREMENT_OPTIONS, LIST_PAGE_OPTIONS } from "../options.ts";
import { NAMESPACE_SIGNATURES } from "../signatures.ts";
import type { ClientParts } from "../parts.ts";
import { type DerivedMethods, withDerivedMethods } from "../derived_methods.ts";
import type { ClaimStore } from "../lease/claim_store.ts";

/** The parts of a client that its namespace views share. */
interface ViewContext extends ClientParts {
  readonly claims: ClaimStore;
  readonly kv: Omit<ConnectedClient, "namespace">;
}

/** Creates the view of a namespace. It holds nothing that would have to be closed. */
export function createNamespaceView(context: ViewContext, name: string): Namespace {
  const translation = new NamespaceKeyTranslator(name);
  const requests = createNamespacedKvMethods(context, translation);
  const watching: LifecycleContext = {
    ...context.watching,
    open: translatedWatch(context.watching.open, translation),
    list: (watched, limit) => listAllAtOneRevision(requests.listPage, watched, limit),
  };
  const prefix = translation.prefix.text;
  const basic = { ...requests, ...claimMethods(context.claims, prefix) };
  const view = withDerivedMethods(basic, { ...context, watching, prefix });
  return refuseSurplus<Namespace>(view, NAMESPACE_SIGNATURES);
}

type NamespacedKvMethods = Omit<Namespace, keyof DerivedMethods | keyof ClaimMethods>;

function createNamespacedKvMethods(
  { kv, requester }: ViewContext,
  translation: NamespaceKeyTranslator,
): NamespacedKvMethods {
  const { prefix } = translation;
  const sendTxn: SendTxn = async (fields, options) => {
    const call = callOf("txn", { ...translation.fullTxn(fields) });
    return translation.relativeTxn(await requester.write(call, options).catch(rethrow));
  };
  const rethrow = (error: unknown): never => {
    if (!(error instanceof KvError)) throw error;
    const message = translation.relativeMessage(error);
    throw message === error.message ? error : new KvError(message, error);
  };
  return {
    async get<T>(key: string, options = {}) {
      const found = await kv.get<T>(translation.fullKey(key), options).catch(rethrow);
      return found && prefix.removeFrom(found);
    },
    put: async (key, value, options) =>
      prefix.removeFrom(await kv.put(translation.fullKey(key), value, options).catch(rethrow)),
    delete: async (key, options) =>
      prefix.removeFrom(await kv.delete(translation.fullKey(key), options).catch(rethrow)),
    async increment(key, options = {}) {
      checkOptionNames(options, INCREMENT_OPTIONS);
      const fields = { key: translation.fullKey(key), ...incrementFields(options) };
      const response = await requester.write(callOf("increment", fields), options).catch(rethrow);
      return incrementResultOf(prefix.removeFrom(response));
    },
    async listPage(options = {}) {
      checkOptionNames(options, LIST_PAGE_OPTIONS);
      const range = translation.fullRange(selectionFields(options));
      const page = await kv.listPage({ ...options, ...range }).catch(rethrow);
      return { ...page, items: page.items.map((entry) => prefix.removeFrom(entry)) };
    },
    async count(options = {}) {
      checkOptionNames(options, COUNT_OPTIONS);
      const range = translation.fullRange(selectionFields(options));
      return await kv.count({ ...options, ...range }).catch(rethrow);
    },
    async deleteRange(selection, options) {
      const range = translation.fullDeletion(deletionFields(selection));
      return await kv.deleteRange(range, options).catch(rethrow);
    },
    deletePrefix: async (relative, options) =>
      await kv.deletePrefix(prefix.add(under(relative).prefix!), options).catch(rethrow),
    txn: () => new Txn(sendTxn, { compares: [], then: [], else: [] }),
    lease: (options) => kv.lease(options),
    adoptLease: (id, options) => kv.adoptLease(id, options),
    async leaseTime(id, options) {
      const time = await kv.leaseTime(id, options);
      if (time === null) return null;
      const inside = time.keys.filter((key) => key.startsWith(prefix.text));
      return { ...time, keys: inside.map((key) => prefix.remove(key)) };
    },
  };
}

function translatedWatch(open: WatchOpener, translation: NamespaceKeyTranslator): WatchOpener {
  return async function* (endpoint, fields, signal) {
    try {
      for await (const message of open(endpoint, translation.fullRange(fields), signal)) {
        yield message.type === "events"
          ? { ...message, events: message.events.map((event) => translation.relativeEvent(event)) }
          : message;
      }
    } catch (error) {
      if (!(error instanceof WatchBroken) || error.failure.kind !== "responded") throw error;
      const { failure } = error;
      throw new WatchBroken({ ...failure, message: translation.relativeMessage(failure) });
    }
  };
}
