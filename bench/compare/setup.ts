// The ways in which the clusters of a comparison are deployed.

import type { InProcessCluster } from "../../tests/support/harness/in_process_cluster.ts";

/** The security and the network of all clusters of a table. */
export interface Setup {
  /** The name for `--setup`. */
  readonly name: string;
  /** The heading of its table. */
  readonly title: string;
  /** Whether clients and peers use TLS. RaftKV then requires tokens, too, unless it is open. */
  readonly isSecure: boolean;
  /** Whether RaftKV requires no token despite TLS, like etcd. */
  readonly isOpen?: boolean;
  /** Whether etcd requires a certificate of its clients. RaftKV then binds that to a role. */
  readonly hasClientCertificates?: boolean;
  /** The time that a message takes from one node to another, beyond that of loopback. */
  readonly delayMs: number;
}

/** The setup of docs/deployment.md. */
export const DEPLOYED: Setup = {
  name: "deployed",
  title: "With TLS and tokens",
  isSecure: true,
  delayMs: 0,
};

/** The setup of the loads of applications. */
export const APPLICATIONS: Setup = {
  ...DEPLOYED,
  name: "applications",
  title: "What applications store",
};

/** The setup of the client libraries. */
export const CLIENTS: Setup = {
  name: "clients",
  title: "Client libraries with TLS",
  isSecure: true,
  isOpen: true,
  delayMs: 0,
};

/** The setup of the everyday jobs of the client libraries. */
export const EVERYDAY_JOBS: Setup = { ...CLIENTS, name: "jobs", title: "Everyday jobs with TLS" };

/** The setup without TLS and tokens. */
export const PLAIN: Setup = {
  name: "plain",
  title: "Without TLS and tokens",
  isSecure: false,
  delayMs: 0,
};

/** The setup of the comparison with Deno's own KV. */
export const DENO_KV: Setup = { ...PLAIN, name: "denokv", title: "Embedded nodes and Deno KV" };

/** The setup of Kubernetes. */
export const KUBERNETES: Setup = {
  name: "kubernetes",
  title: "etcd's API with TLS and a client certificate",
  isSecure: true,
  hasClientCertificates: true,
  delayMs: 0,
};

/** The setups of the loads that all systems have, in the order of their tables. */
export const SETUPS: readonly Setup[] = [DEPLOYED, PLAIN, {
  ...DEPLOYED,
  name: "distant",
  title: "With TLS and tokens, and 1 ms from node to node",
  delayMs: 1,
}];

/** All that a cluster needs to start. */
export interface Deployment extends Setup {
  /** The certificates, the secret and the root token. */
  readonly site: InProcessCluster;
}
