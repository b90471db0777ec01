/** Empty. A binary has this module only if it has the drivers, because the same list names both. */
export {};
