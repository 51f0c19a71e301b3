// A host for nodes that believe that they listen beyond loopback.

import type { Host, PortAddress } from "../../../server/host/host.ts";
import { systemHost } from "../../../server/host/system_host.ts";

/** The address at which all connections seem to arrive. */
export const OWN_ADDRESS = "192.0.2.7";

/** Opens every port on loopback, and reports the address that the node has asked for. */
export const EXPOSED_HOST: Host = {
  ...systemHost,
  network: Object.assign(Object.create(systemHost.network), {
    listen({ host, port }: PortAddress) {
      const opened = systemHost.network.listen({ host: "127.0.0.1", port });
      const accept = async () => ({
        ...await opened.accept(),
        localAddress: `::ffff:${OWN_ADDRESS}`,
      });
      return { ...opened, accept, address: { ...opened.address, host } };
    },
  }),
};
