// Earlier releases beside directories and members of today's.

import { FIRST_RELEASE, RELEASES, SECOND_RELEASE } from "../compat/release.ts";
import {
  healAndGoBack,
  joinUpgraded,
  loseVolumes,
  restoreAndGoBack,
  rollBack,
  testWith,
} from "../compat/way_back.ts";

for (const release of [FIRST_RELEASE, SECOND_RELEASE]) {
  testWith(release, "a directory opens until the upgrade, and is then refused unchanged", rollBack);
}

for (const release of RELEASES) {
  testWith(release, "a node that joins an upgraded cluster never votes", joinUpgraded);
  testWith(release, "a member with data keeps empty nodes from founding a store", loseVolumes);
  testWith(release, "a member that has healed goes back to it", healAndGoBack);
  testWith(release, "an earlier backup leads back to it after the upgrade", restoreAndGoBack);
}
