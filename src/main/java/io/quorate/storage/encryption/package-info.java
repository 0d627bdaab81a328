/**
 * Encryption at rest: the key file, and the framing of encrypted files. All cryptography is Google
 * Tink's XAES-256-GCM. Tink is loaded only when a key file is read. Start with {@link
 * io.quorate.storage.encryption.Encryption}.
 */
@NullMarked
package io.quorate.storage.encryption;

import org.jspecify.annotations.NullMarked;
