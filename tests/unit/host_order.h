/* SPDX-License-Identifier: GPL-3.0-or-later */
/* host_order.h: for tests that spell out bytes in which numbers have the host's byte order */
#ifndef COTDB_TESTS_HOST_ORDER_H
#define COTDB_TESTS_HOST_ORDER_H

/* HOST_U32("\5") is a string with the four bytes of that number, which is below 256 */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BY_ORDER(little, big) little
#else
#define BY_ORDER(little, big) big
#endif
#define HOST_U16(byte) BY_ORDER(byte "\0", "\0" byte)
#define HOST_U32(byte) BY_ORDER(byte "\0\0\0", "\0\0\0" byte)
#define HOST_U64(byte) BY_ORDER(byte "\0\0\0\0\0\0\0", "\0\0\0\0\0\0\0" byte)

/* Where the least significant byte of such a number is */
#define LOW_U16 BY_ORDER(0, 1)
#define LOW_U32 BY_ORDER(0, 3)
#define LOW_U64 BY_ORDER(0, 7)

#define IS_BIG_ENDIAN BY_ORDER(0, 1)

#endif
