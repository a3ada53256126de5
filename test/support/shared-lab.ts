/** Lab of the cluster that some test files share, because it takes minutes to form one. */
export const SHARED = "shared";

/** Container of the standalone Milvus that the files in test/services share. */
export const SHARED_MILVUS = "lab-shared-milvus";
