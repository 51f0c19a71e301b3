// A host for nodes that believe that they listen beyond loopback.

import type { Host, PortAddress } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** Opens every port on loopback, and reports the address that the node has asked for. */
export const EXPOSED_HOST: Host = {
  ...systemHost,
  network: Object.assign(Object.create(systemHost.network), {
    listen({ host, port }: PortAddress) {
      const opened = systemHost.network.listen({ host: "127.0.0.1", port });
      return { ...opened, address: { ...opened.address, host } };
    },
  }),
};
