// Earlier releases beside directories and members of today's.

import { FIRST_RELEASE } from "../compat/release.ts";
import { joinUpgraded, loseVolumes, rollBack, testWith } from "../compat/way_back.ts";

testWith(
  FIRST_RELEASE,
  "a directory opens until the upgrade, and is then refused unchanged",
  rollBack,
);

for (const release of [FIRST_RELEASE, "25ac5b1"]) {
  testWith(release, "a node that joins an upgraded cluster never votes", joinUpgraded);
  testWith(release, "a member with data keeps empty nodes from founding a store", loseVolumes);
}
