// Deprecated exports of `mod.ts`, which applications do not need. Each is declared again here,
// because `deno doc` ignores a comment on a re-export.

import * as client from "@raftkv/client";
import * as server from "@raftkv/server";

/** @deprecated Import it from `@raftkv/client/bulk`. */
export const SKIP_REASONS: typeof client.SKIP_REASONS = client.SKIP_REASONS;

/** @deprecated Import it from `@raftkv/server`. */
export type BackupConfig = server.BackupConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type Branded<T, Name extends string> = server.Branded<T, Name>;

/** @deprecated Import it from `@raftkv/server`. */
export type CertificateUse = server.CertificateUse;

/** @deprecated Import it from `@raftkv/server`. */
export type ConfigFile = server.ConfigFile;

/** @deprecated Import it from `@raftkv/server`. */
export type ConfigSources = server.ConfigSources;

/** @deprecated Import it from `@raftkv/server`. */
export type LeaderTime = server.LeaderTime;

/** @deprecated Import it from `@raftkv/server`. */
export const LISTENER_LIMITS: typeof server.LISTENER_LIMITS = server.LISTENER_LIMITS;

/** @deprecated Import it from `@raftkv/server`. */
export type ListenerLimits = server.ListenerLimits;

/** @deprecated Use {@linkcode OpenOptions}, or import it from `@raftkv/server`. */
export const loadNodeConfig: typeof server.loadNodeConfig = server.loadNodeConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type Member = server.Member;

/** @deprecated Import it from `@raftkv/server`. */
export const MEMORY: typeof server.MEMORY = server.MEMORY;

/** @deprecated Import it from `@raftkv/server`. */
export type MemoryConfig = server.MemoryConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type NamedFile = server.NamedFile;

/** @deprecated Import it from `@raftkv/server`. */
export const NODE_SETTINGS: typeof server.NODE_SETTINGS = server.NODE_SETTINGS;

/** @deprecated Use {@linkcode OpenOptions}, or import it from `@raftkv/server`. */
export type NodeConfig = server.NodeConfig;

/** @deprecated Import it from `@raftkv/server`. */
export const parseClusterList: typeof server.parseClusterList = server.parseClusterList;

/** @deprecated Import it from `@raftkv/server`. */
export const parseNodeId: typeof server.parseNodeId = server.parseNodeId;

/** @deprecated Import it from `@raftkv/server`. */
export const parseNodeUrl: typeof server.parseNodeUrl = server.parseNodeUrl;

/** @deprecated Import it from `@raftkv/server`. */
export type RaftTiming = server.RaftTiming;

/** @deprecated Import it from `@raftkv/server`. */
export const recoveredMembers: typeof server.recoveredMembers = server.recoveredMembers;

/** @deprecated Import it from `@raftkv/server`. */
export type SecurityConfig = server.SecurityConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type Setting<T> = server.Setting<T>;

/** @deprecated Use `RaftKV.open`, or import it from `@raftkv/server`. */
export const startNode: typeof server.startNode = server.startNode;

/** @deprecated Import it from `@raftkv/server`. */
export type StartOptions = server.StartOptions;

/** @deprecated Import it from `@raftkv/server`. */
export type StateMachine<Result> = server.StateMachine<Result>;

/** @deprecated Import it from `@raftkv/server`. */
export type StateRestorer = server.StateRestorer;

/** @deprecated Import it from `@raftkv/server`. */
export type TimingConfig = server.TimingConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type TlsConfig = server.TlsConfig;

/** @deprecated Import it from `@raftkv/server`. */
export type TlsFiles = server.TlsFiles;

/** @deprecated Import it from `@raftkv/server`. */
export const variableOf: typeof server.variableOf = server.variableOf;
