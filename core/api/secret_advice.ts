// What an operator must do to give a running cluster a secret.

/** The steps that add a cluster secret, as a sentence without a full stop. */
export const ADD_SECRET_STEPS: string =
  "Stop all nodes, and start them with the same secret of at least 16 random characters " +
  "(RAFTKV_SECRET, --secret-file, or the option secret); nodes with and without it cannot connect";
